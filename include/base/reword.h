/*
 * Some of localhsm's error messages only approximate AWS's, because the exact wording is unknown.
 * This module can replace those messages, so that users can test whether their scripts depend on
 * the wording.
 */
#ifndef LOCALHSM_BASE_REWORD_H
#define LOCALHSM_BASE_REWORD_H

struct error;

/*
 * If AWS's exact wording for this error is unknown, records that the message is an assumption. If
 * the user has asked to test that assumption, also replaces the message with different text. The
 * error's code and hint are kept. Call one of the reword functions before you print an error.
 */
void reword_refusal(struct error *err);
/*
 * Like reword_refusal(), for cloudhsm-cli. It can also replace the error for a filter that matches
 * no key, because the real cloudhsm-cli's wording for that case is unknown.
 */
void reword_answer(struct error *err);
/*
 * Like reword_refusal(), for a cloudhsmv2 or KMS exception. Call it only if the exception's exact
 * wording on AWS is unknown.
 */
void reword_exception(struct error *err);

#endif
