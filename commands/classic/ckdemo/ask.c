/*
 * Prompts the user for input. Invalid input is never echoed, because a script that is out of sync
 * with the prompts might have sent a PIN.
 */
#include "commands/classic/ckdemo/demo.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool ask(struct demo *demo, const char *question, bool hidden, struct secret *answer)
{
	return demo->fatal_error.code == ERR_OK &&
	       reply_ask(demo->reply, question, hidden, answer, &demo->fatal_error) == 0;
}

bool ask_text(struct demo *demo, const char *question, struct secret *answer)
{
	while (ask(demo, question, false, answer)) {
		if (strlen(secret_text(answer)) == answer->len)
			return true;
		reply_print(demo->reply, "Please enter text without NUL bytes.\n");
	}
	return false;
}

void ask_pin(struct demo *demo, const char *question, struct secret *pin)
{
	(void)ask(demo, question, true, pin);
}

void ask_hex(struct demo *demo, const char *question, struct bytes *data)
{
	struct secret answer = SECRET_INIT;

	while (ask_text(demo, question, &answer) &&
	       !bytes_from_hex(data, secret_text(&answer), answer.len))
		reply_print(demo->reply, "Please enter hexadecimal digits.\n");
	if (bytes_failed(data))
		error_raise(&demo->fatal_error, ERR_MEMORY);
	secret_done(&answer);
}

bool demo_parse_number(const struct secret *answer, int64_t *number)
{
	const char *text = secret_text(answer);
	char *end = NULL;
	int64_t value;

	errno = 0;
	value = strtoll(text, &end, strpbrk(text, "xX") ? 16 : 10);
	if (errno != 0 || end == text || end[strspn(end, " \t")] != '\0')
		return false;
	*number = value;
	return true;
}

int64_t ask_number(struct demo *demo, const char *question, int64_t min, int64_t max)
{
	struct secret answer = SECRET_INIT;
	int64_t number = 0;

	while (ask_text(demo, question, &answer) &&
	       !(demo_parse_number(&answer, &number) && number >= min && number <= max))
		reply_print(demo->reply, "Please enter a number from %" PRId64 " to %" PRId64 ".\n",
		    min, max);
	secret_done(&answer);
	return demo->fatal_error.code == ERR_OK ? number : 0;
}

bool ask_flag(struct demo *demo, const char *question)
{
	return ask_number(demo, question, 0, 1) == 1;
}

uint64_t ask_handle(struct demo *demo, const char *question)
{
	const struct luna_template all = {0};
	struct error err = ERROR_INIT;
	char prompt[128];
	int64_t handle;

	(void)snprintf(prompt, sizeof(prompt), "%s (-1 to list available objects) : ", question);
	while ((handle = ask_number(demo, prompt, -1, UINT32_MAX)) < 0) {
		if (demo_list(demo, &all, &err) != 0)
			reply_print(demo->reply, "%s\n", err.text);
	}
	return (uint64_t)handle;
}
