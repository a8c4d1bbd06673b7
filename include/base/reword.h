/*
 * Some of localhsm's error messages only approximate AWS's, because the exact wording is unknown.
 * This module can replace those messages, so that users can test whether their scripts depend on
 * the wording.
 */
#ifndef LOCALHSM_BASE_REWORD_H
#define LOCALHSM_BASE_REWORD_H

struct error;

/*
 * Lets users test whether their scripts depend on the wording of an error message. When this test
 * is turned on, a message whose exact wording on AWS is unknown is replaced with a generic one. The
 * error's code and hint are kept.
 *
 * Call one of the functions in this header before you print an error. They also note in the journal
 * that the message's wording is unconfirmed on AWS.
 */
void reword_refusal(struct error *err);
/*
 * Like reword_refusal(), but for cloudhsm-cli errors. This function can also replace the message
 * for a key filter that matches no key, because AWS's wording of that message is unknown.
 */
void reword_answer(struct error *err);
/*
 * Like reword_refusal(), but for a CloudHSM or KMS API exception. Call this function only if AWS's
 * exact wording of the exception's message is unknown.
 */
void reword_exception(struct error *err);

#endif
