/* Defines readable names for the compiler attributes that the project uses. */
#ifndef LOCALHSM_BASE_ATTRIBUTES_H
#define LOCALHSM_BASE_ATTRIBUTES_H

/* Makes the compiler warn if a caller ignores the return value. */
#define MUST_CHECK __attribute__((warn_unused_result))
/* Makes the compiler check the arguments against a printf-style format string. */
#define PRINTF_LIKE(text, first) __attribute__((format(printf, text, first)))
/* Makes the compiler check that the variable argument list ends with a null pointer. */
#define NULL_TERMINATED __attribute__((sentinel))
#define UNUSED __attribute__((unused))
/* Exports a symbol from a shared library. All other symbols are hidden. */
#define EXPORTED __attribute__((visibility("default")))

#define ARRAY_LENGTH(array) (sizeof(array) / sizeof((array)[0]))

#endif
