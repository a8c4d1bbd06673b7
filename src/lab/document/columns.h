/*
 * Adds the tools' kinds of field to json/columns.h. The value of a REFERENCE is a key reference.
 * X(VERDICT, has_passed, sentences) adds the "passed" and "summary" fields of lab/verdict.h.
 */
#ifndef LOCALHSM_LAB_DOCUMENT_COLUMNS_H
#define LOCALHSM_LAB_DOCUMENT_COLUMNS_H

#include "json/columns.h"
#include "lab/verdict.h"
#include "localhsm/key.h"

#define REFERENCE_TEXT(reference) key_reference_text(reference, (char[KEY_REFERENCE_SIZE]){0})
#define NODE_REFERENCE NODE_TEXT
#define PUT_REFERENCE(name, value) PUT_TEXT(name, REFERENCE_TEXT(value))
#define NODE_VERDICT(...) VERDICT_FIELDS
#define PUT_VERDICT(has_passed, sentences) verdict_write_json(out, has_passed, sentences)

#endif
