/*
 * Wraps free() and realloc(), so that the memory that libedit releases is wiped.
 *
 * libedit copies the input line into private buffers, and has no allocator hooks. It releases those
 * buffers when it ends, when a line outgrows them, and when the terminal is resized. The dynamic
 * linker binds its calls to the definitions in this file, which pass each block on to the real
 * allocator. The wiping therefore doesn't depend on how that allocator caches blocks.
 *
 * This file must be linked directly into each program. In a static library, the linker option
 * --exclude-libs would hide its symbols from libedit.
 */
#include "cli/edit/editor.h"

#include "base/attributes.h"
#include "base/secret.h"

#include <dlfcn.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define HAS_SANITIZER
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define HAS_SANITIZER
#endif
#endif

/* A sanitizer defines these functions itself. */
#ifndef HAS_SANITIZER

/*
 * These are NULL while the shared libraries initialize, and the few blocks that they free are
 * leaked. The lookup can't be done on demand, because dlsym() may call free().
 */
static void (*next_free)(void *block);
static void *(*next_realloc)(void *block, size_t size);

__attribute__((constructor)) static void find_allocator(void)
{
	next_free = __extension__(__typeof__(next_free)) dlsym(RTLD_NEXT, "free");
	next_realloc = __extension__(__typeof__(next_realloc)) dlsym(RTLD_NEXT, "realloc");
}

EXPORTED void free(void *ptr)
{
	if (ptr && edit_is_wiping())
		secret_wipe(ptr, malloc_usable_size(ptr));
	if (next_free)
		next_free(ptr);
}

EXPORTED void *realloc(void *ptr, size_t size)
{
	size_t old_size;
	void *moved;

	if (next_realloc && !edit_is_wiping())
		return next_realloc(ptr, size);
	moved = malloc(size);
	if (!moved || !ptr)
		return moved;
	old_size = malloc_usable_size(ptr);
	memcpy(moved, ptr, old_size < size ? old_size : size);
	free(ptr);
	return moved;
}

#endif
