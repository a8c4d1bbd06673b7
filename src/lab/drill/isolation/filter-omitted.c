/* Replaces filter.c in a build without the 'endpoint' feature, which can't run a drill. */
#include "lab/drill/isolation/private.h"

void filter_build(struct pool *pool UNUSED, struct filter *filter UNUSED)
{
}
