/* Formats the numbers and phrases that several sections of the status page use. */
#include "lab/status/page/private.h"

#include "base/plural.h"

#include <inttypes.h>
#include <stdio.h>

const char *status_page_number(uint64_t number, char text[STATUS_PAGE_WORDS_SIZE])
{
	char digits[sizeof("18446744073709551615")], *at = text;
	const int len = snprintf(digits, sizeof(digits), "%" PRIu64, number);

	for (int i = 0; i < len; i++) {
		if (i > 0 && (len - i) % 3 == 0)
			*at++ = ',';
		*at++ = digits[i];
	}
	*at = '\0';
	return text;
}

const char *status_page_count(uint64_t count, const char *noun, char text[STATUS_PAGE_WORDS_SIZE])
{
	char number[STATUS_PAGE_WORDS_SIZE];

	(void)snprintf(text, STATUS_PAGE_WORDS_SIZE, "%.26s %.32s%s",
	    status_page_number(count, number), noun, plural(count, "", "s"));
	return text;
}

const char *status_page_fault(
    const struct status_hsm *hsm, enum fault_kind kind, char text[STATUS_PAGE_WORDS_SIZE])
{
	const uint32_t amount = hsm->fault_amount[kind];
	const char *name = fault_kind_name(kind);

	if (amount > 0 && kind == FAULT_SLOW)
		(void)snprintf(text, STATUS_PAGE_WORDS_SIZE, "%s by %" PRIu32 " ms", name, amount);
	else if (amount > 0)
		(void)snprintf(text, STATUS_PAGE_WORDS_SIZE, "%s, %" PRIu32 " left", name, amount);
	else
		(void)snprintf(text, STATUS_PAGE_WORDS_SIZE, "%s", name);
	return text;
}
