/* Removes the timestamps and source names that logging systems add to the start of each line. */
#include "lab/inventory-reader/text.h"

#include <ctype.h>
#include <errno.h>

#define PREFIX_MAX 200 /* Maximum length of a log prefix in bytes. */

#define TIME "[0-9]{2}:[0-9]{2}:[0-9]{2}([.,][0-9]+)?(Z|[+-][0-9:]+)?"
#define DATE "([0-9]{4}[-/][0-9]{2}[-/][0-9]{2}[T ]|[A-Z][a-z]{2} [ 0-9][0-9] )"
#define NAME "[A-Za-z0-9_./-]+"
#define END "([ \t]|$)"

/*
 * Regular expressions for the prefixes of common logging systems. A line can have several prefixes.
 */
static const char *const known_prefixes[] = {
    DATE "?" TIME END, /* Timestamps from GitHub Actions, 'docker logs -t', and ts(1) */
    "[^\t\"]+\t[^\t\"]+\t" DATE TIME "( |$)",              /* Output of 'gh run view --log' */
    DATE TIME " [0-9a-f]{2}[OE]([ +]|$)",                  /* GitLab CI job logs */
    "\\[" DATE "?" TIME "]" END,                           /* Jenkins logs */
    DATE TIME " std(out|err) [FP]" END,                    /* containerd logs */
    "\\[pod/" NAME "]" END,                                /* Output of 'kubectl logs --prefix' */
    NAME " +\\|" END,                                      /* Output of 'docker compose' */
    "#[0-9]+ [0-9]+\\.[0-9]+" END,                         /* Output of 'docker build' */
    DATE TIME " [a-z]" NAME " " NAME "(\\[[0-9]+])?:" END, /* syslog and journalctl output */
    "\\[ *[0-9]+\\.[0-9]+] " NAME "\\[[0-9]+]:" END,       /* cloud-init console output */
};

bool reader_compile_prefixes(regex_t *known)
{
	struct bytes pattern = BYTES_INIT;
	bool ok;

	for (size_t i = 0; i < ARRAY_LENGTH(known_prefixes); i++)
		bytes_append_format(&pattern, "%s%s", i == 0 ? "^(" : "|", known_prefixes[i]);
	bytes_append_text(&pattern, ")+");
	ok = !bytes_failed(&pattern) && regcomp(known, bytes_text(&pattern), REG_EXTENDED) == 0;
	bytes_done(&pattern);
	return ok;
}

static size_t known_length(const regex_t *known, const char *line)
{
	char head[PREFIX_MAX + 1] = "";
	regmatch_t match;

	if (line[0] == ' ')
		return 0;
	memcpy(head, line, strnlen(line, PREFIX_MAX));
	return regexec(known, head, 1, &match, 0) == 0 ? (size_t)match.rm_eo : 0;
}

/*
 * Removes known log prefixes, such as timestamps. A prefix is removed only if an adjacent line also
 * has one, because an isolated match could be part of a key label.
 */
static void strip_known(struct reader_lines *lines, const regex_t *known)
{
	size_t previous = 0;

	for (size_t i = 0; i < lines->count; i++) {
		size_t len = known_length(known, lines->items[i]);

		if (len > 0 && (previous > 0 || (i + 1 < lines->count &&
						    known_length(known, lines->items[i + 1]) > 0)))
			lines->items[i] += len;
		previous = len;
	}
}

/* Skips leading blanks and a decimal number. Returns NULL if 'text' doesn't start with a number. */
static const char *skip_number(const char *text)
{
	text = reader_skip_blanks(text);
	return isdigit((unsigned char)*text) ? text + strspn(text, READER_DIGITS) : NULL;
}

/*
 * Skips 'prefix' at the start of 'line', allowing any numbers in it to differ. Returns NULL if the
 * line doesn't start with the prefix.
 */
static const char *skip_similar(const char *line, const char *prefix)
{
	line = reader_skip_blanks(line);
	while (*prefix != '\0') {
		const char *prefix_rest = skip_number(prefix);
		const char *line_rest = prefix_rest ? skip_number(line) : NULL;

		if (line_rest) {
			prefix = prefix_rest;
			line = line_rest;
		} else if (*prefix++ != *line++) {
			return NULL;
		}
	}
	return line;
}

/*
 * Detects an unrecognized prefix that a logging system added to each line, and stores it in
 * 'prefix'. Text is treated as a prefix if it precedes an opening brace on 'line', and also
 * precedes a JSON field name on the next line.
 */
static void detect_prefix(const char *line, const char *next, char prefix[PREFIX_MAX])
{
	const char *start = reader_skip_blanks(line), *rest;
	size_t len = strcspn(start, "{\"");
	char candidate[PREFIX_MAX];

	if (len == 0 || len >= PREFIX_MAX || start[len] != '{' ||
	    reader_trimmed_length(start + len) > 1)
		return;
	memcpy(candidate, start, len);
	candidate[len] = '\0';
	rest = skip_similar(next, candidate);
	if (rest && *reader_skip_blanks(rest) == '"')
		memcpy(prefix, candidate, len + 1);
}

static void strip_repeated(struct reader_lines *lines)
{
	char prefix[PREFIX_MAX] = "";

	for (size_t i = 0; i < lines->count; i++) {
		const char *rest = prefix[0] != '\0' ? skip_similar(lines->items[i], prefix) : NULL;

		if (!rest && i + 1 < lines->count)
			detect_prefix(lines->items[i], lines->items[i + 1], prefix);
		if (rest)
			lines->items[i] = rest;
	}
}

bool reader_strip_prefixes(struct reader_lines *lines, const regex_t *known)
{
	/*
	 * If glibc's regexec() runs out of memory, it returns REG_NOMATCH, so check errno to detect
	 * the failure.
	 */
	errno = 0;
	strip_known(lines, known);
	strip_repeated(lines);
	return errno != ENOMEM;
}
