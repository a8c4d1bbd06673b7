/*
 * Replaces error messages whose AWS wording is unconfirmed, so that users can test whether their
 * scripts depend on that wording.
 */
#ifndef LOCALHSM_BASE_REWORD_H
#define LOCALHSM_BASE_REWORD_H

struct error;

/*
 * If the error's wording is only a guess at AWS's, records that fact. If the alternative behavior
 * is selected, also replaces the message, but keeps the code and hint. Front ends call one of the
 * reword functions before they print an error.
 */
void reword_refusal(struct error *err);
/*
 * Like reword_refusal(), for cloudhsm-cli. This variant also covers the error for a filter that
 * matches no key, whose wording is unconfirmed only in cloudhsm-cli.
 */
void reword_answer(struct error *err);
/*
 * Like reword_refusal(), for a cloudhsmv2 or KMS exception. The caller must have determined that
 * the message is unconfirmed.
 */
void reword_exception(struct error *err);

#endif
