/* Checks that the PKCS #11 library's slot IDs work when CK_SLOT_ID is only 32 bits wide. */
#include "libraries/pkcs11/cryptoki.h"

#include <stdint.h>
#include <stdio.h>

#define CK_SLOT_ID uint32_t
#include "libraries/pkcs11/slot-id.h"

#define SLOTS 3

int main(void)
{
	for (size_t i = 0; i < SLOTS; i++) {
		if (slot_index(slot_id(i)) != i) {
			printf("slot %zu is not found by its id\n", i);
			return 1;
		}
	}
	if (slot_index(slot_id(0) - 1) < SLOTS) {
		puts("an id below the first one finds a slot");
		return 1;
	}
	return 0;
}
