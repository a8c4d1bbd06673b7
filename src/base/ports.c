/* Ports: formatting a line for the log. */
#include "base/ports.h"

#include "base/error.h"
#include "base/sentence.h"
#include "base/trial.h"

#include <stdarg.h>
#include <stdio.h>

/* An error with its hint fits. */
#define LOG_LINE_MAX (2 * ERROR_TEXT_MAX)

void ports_log(
    const struct ports *ports, enum log_level level, const char *module, const char *format, ...)
{
	char line[LOG_LINE_MAX];
	va_list args;
	int len;

	if (!ports || !ports->log)
		return;
	va_start(args, format);
	len = vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	if (len >= LOG_LINE_MAX) {
		va_start(args, format);
		sentence_vprint(line, sizeof(line), format, args);
		va_end(args);
	}
	if (len >= 0)
		ports->log(ports->context, level, module, line);
}

bool ports_sleep(const struct ports *ports, unsigned milliseconds)
{
	return ports->sleep(ports->context, milliseconds);
}

int ports_check_interrupt(const struct ports *ports, struct error *err)
{
	if (ports && ports->is_interrupted && ports->is_interrupted(ports->context))
		return error_raise(err, ERR_INTERRUPTED);
	return 0;
}

void ports_progress(const struct ports *ports, const char *what, size_t done, size_t total)
{
	if (ports && ports->progress)
		ports->progress(ports->context, what, done, total);
}

void ports_offer_password(const struct ports *ports, const struct secret *password)
{
	if (ports->trial && ports->trial->password)
		ports->trial->password(PASSWORD_OFFERED, password, NULL);
}

int ports_random(const struct ports *ports, void *data, size_t len, struct error *err)
{
	if (ports->random(ports->context, data, len) == 0)
		return 0;
	return error_raise(err, ERR_CRYPTO, "the random number generator failed");
}

int ports_uuid(const struct ports *ports, char uuid[UUID_SIZE], struct error *err)
{
	unsigned char id[16];
	size_t at = 0;
	int rc = ports_random(ports, id, sizeof(id), err);

	if (rc != 0)
		return rc;
	id[6] = (unsigned char)((id[6] & 0x0fU) | 0x40U);
	id[8] = (unsigned char)((id[8] & 0x3fU) | 0x80U);
	for (size_t i = 0; i < sizeof(id); i++) {
		bool hyphen = i == 4 || i == 6 || i == 8 || i == 10;

		(void)snprintf(uuid + at, UUID_SIZE - at, "%s%02x", hyphen ? "-" : "", id[i]);
		at += hyphen ? 3 : 2;
	}
	return 0;
}
