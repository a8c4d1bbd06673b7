/* Reports which of the newer algorithms are available in the OpenSSL library that localhsm uses. */
#ifndef LOCALHSM_OPENSSL_FEATURES_H
#define LOCALHSM_OPENSSL_FEATURES_H

struct openssl_features {
	const char *version; /* A string constant, such as "3.0.19". */
	bool has_ml_dsa, has_ed25519ph, has_ed25519ph_of_digest;
};

struct openssl_features openssl_find_features(void);

#endif
