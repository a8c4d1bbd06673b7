/* Writes numbers exactly, without converting them to a double. */
#include "json/writer.h"

#include <inttypes.h>
#include <stdio.h>

#define MILLION 1000000

void json_write_unsigned(struct json_writer *writer, const char *name, uint64_t value)
{
	char literal[24];

	(void)snprintf(literal, sizeof(literal), "%" PRIu64, value);
	json_write_raw(writer, name, literal);
}

void json_write_decimal(struct json_writer *writer, const char *name, int64_t millionths)
{
	uint64_t size = millionths < 0 ? 0 - (uint64_t)millionths : (uint64_t)millionths;
	char literal[32];
	int len = snprintf(literal, sizeof(literal), "%s%" PRIu64 ".%06" PRIu64,
	    millionths < 0 ? "-" : "", size / MILLION, size % MILLION);

	/* Remove trailing zeros, but keep one digit after the decimal point. */
	while (literal[len - 1] == '0' && literal[len - 2] != '.')
		literal[--len] = '\0';
	json_write_raw(writer, name, literal);
}
