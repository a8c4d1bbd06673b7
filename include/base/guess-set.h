/*
 * Defines a set type whose elements are guesses (guesses.def) and leniencies (leniencies.def). The
 * set has a fixed size, so that editing those lists doesn't rebuild every file that includes this
 * header.
 */
#ifndef LOCALHSM_BASE_GUESS_SET_H
#define LOCALHSM_BASE_GUESS_SET_H

struct guess_set {
	bool has[256];
};

#endif
