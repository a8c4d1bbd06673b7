/*
 * This file parses the quorum approval files of Client SDK 3. Apart from comments, each line has
 * the form "name = value;", and the lines must be in a fixed order.
 */
#include "localhsm/held-token.h"

#include "base/error.h"
#include "base/files.h"
#include "base/sentence.h"
#include "partition/quorum/approval.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX ((size_t)64 * 1024)
#define BLANKS " \t\r"

struct reader {
	const char *path;
	char *at;
	size_t line;
	struct error *err;
};

static int refuse(const struct reader *reader, const char *name, const char *fault)
{
	char reason[128];

	sentence_print(reason, sizeof(reason), "line %zu: '%s' %s", reader->line, name, fault);
	return error_raise(reader->err, ERR_APPROVAL_FILE, reader->path, reason);
}

static void skip_comments(struct reader *reader)
{
	for (;;) {
		reader->at += strspn(reader->at, BLANKS);
		if (*reader->at == '#')
			reader->at += strcspn(reader->at, "\n");
		if (*reader->at != '\n')
			return;
		reader->at++;
		reader->line++;
	}
}

/* Reads the line "name = value;". *value points into the file's buffer. */
static int read_value(struct reader *reader, const char *name, const char **value)
{
	char *start, *end;

	skip_comments(reader);
	if (strncmp(reader->at, name, strlen(name)) != 0)
		return refuse(reader, name, "must come next");
	start = reader->at + strlen(name);
	start += strspn(start, BLANKS);
	end = start + strcspn(start, ";\n");
	if (*start != '=' || *end != ';')
		return refuse(reader, name, "needs '=' before its value and ';' after it");
	reader->at = end + 1;
	start += 1 + strspn(start + 1, BLANKS);
	while (end > start && strchr(BLANKS, end[-1]))
		end--;
	*end = '\0';
	*value = start;
	return 0;
}

static int read_number(struct reader *reader, const char *name, size_t max, size_t *number)
{
	const char *value = "";
	char fault[48];
	int rc = read_value(reader, name, &value);

	if (rc != 0)
		return rc;
	*number = value[strspn(value, "0123456789")] == '\0' ? strtoul(value, NULL, 10) : 0;
	if (*number >= 1 && *number <= max)
		return 0;
	(void)snprintf(fault, sizeof(fault), "must be from 1 to %zu", max);
	return refuse(reader, name, fault);
}

static int read_token(struct reader *reader, struct bytes *token)
{
	const char *multi = "", *single = "";
	int rc = 0;

	skip_comments(reader);
	if (*reader->at == 'M')
		rc = read_value(reader, "Multi Token File Path", &multi);
	if (rc == 0)
		rc = read_value(reader, "Token File Path", &single);
	if (rc == 0 && !*multi && !*single)
		rc = refuse(reader, "Token File Path", "or 'Multi Token File Path' needs a value");
	return rc != 0 ? rc : file_read(*multi ? multi : single, FILE_MAX, token, reader->err);
}

static int read_approver(struct reader *reader, struct approval_signature *approver)
{
	const char *name = "", *path = "";
	size_t type = 0;
	int rc = read_number(reader, "Approver Type", 2, &type);

	approver->role = type == 1 ? ROLE_CRYPTO_USER : ROLE_ADMIN;
	if (rc == 0)
		rc = read_value(reader, "Approver Name", &name);
	if (rc == 0 && user_name_normalise(name, approver->username, reader->err) != 0)
		rc = refuse(reader, "Approver Name", "is not a user name");
	if (rc == 0)
		rc = read_value(reader, "Approval File", &path);
	if (rc == 0 && !*path)
		rc = refuse(reader, "Approval File", "needs a value");
	return rc != 0 ? rc : file_read(path, FILE_MAX, &approver->signature, reader->err);
}

static int read_approval(struct reader *reader, struct quorum_approval *approval)
{
	size_t count = 0;
	int rc = read_token(reader, &approval->data);

	if (rc == 0)
		rc = read_number(reader, "Number of Approvals", TOKEN_APPROVERS_MAX, &count);
	if (rc != 0)
		return rc;
	approval->signatures = calloc(TOKEN_APPROVERS_MAX, sizeof(*approval->signatures));
	if (!approval->signatures)
		return error_raise(reader->err, ERR_MEMORY);
	while (rc == 0 && approval->n_signatures < count)
		rc = read_approver(reader, &approval->signatures[approval->n_signatures++]);
	skip_comments(reader);
	if (rc == 0 && *reader->at)
		rc = refuse(reader, "Number of Approvals",
		    "is less than the number of approvers, or the file has extra text at the end");
	return rc;
}

int approval_file_read(const char *path, struct quorum_approval **approval, struct error *err)
{
	struct quorum_approval *made = calloc(1, sizeof(*made));
	struct bytes text = BYTES_INIT;
	int rc = made ? file_read(path, FILE_MAX, &text, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0 && text.len == 0)
		rc = error_raise(err, ERR_APPROVAL_FILE, path, "it is empty");
	if (rc == 0)
		rc = read_approval(&(struct reader){path, (char *)text.data, 1, err}, made);
	bytes_done(&text);
	if (rc == 0)
		*approval = made;
	else
		quorum_approval_free(made);
	return rc;
}
