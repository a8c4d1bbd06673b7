/*
 * This file implements the provider's only JNI method. It never calls into the JVM while it holds a
 * lock.
 */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "localhsm/crypto-context.h"

#include <jni.h>
#include <stdlib.h>

JNIEXPORT jbyteArray JNICALL Java_localhsm_internal_Native_run(
    JNIEnv *env, jclass class, jbyteArray given);

/*
 * Cleanup is registered with atexit(), because a Java shutdown hook would run concurrently with the
 * application's hooks, which may still use keys. The atexit() handler runs after all hooks, even
 * after Runtime.halt(), and before OpenSSL's own cleanup.
 */
JNIEXPORT jint JNICALL JNI_OnLoad(JavaVM *vm UNUSED, void *reserved UNUSED)
{
	return crypto_context_start(NULL) == 0 && atexit(call_end_all) == 0 ? JNI_VERSION_10
									    : JNI_ERR;
}

/* Runs a request and returns the response, or null if memory runs out. */
JNIEXPORT jbyteArray JNICALL Java_localhsm_internal_Native_run(
    JNIEnv *env, jclass class UNUSED, jbyteArray given)
{
	jsize len = (*env)->GetArrayLength(env, given);
	struct secret request = SECRET_INIT;
	struct bytes response = BYTES_INIT;
	jbyteArray result = NULL;

	if (secret_resize(&request, (size_t)len) != 0)
		return NULL;
	(*env)->GetByteArrayRegion(env, given, 0, len, (jbyte *)request.data);
	call_run(request.data, request.len, &response);
	if (!bytes_failed(&response) && response.len <= INT32_MAX)
		result = (*env)->NewByteArray(env, (jsize)response.len);
	if (result)
		(*env)->SetByteArrayRegion(
		    env, result, 0, (jsize)response.len, (const jbyte *)response.data);
	secret_done(&request);
	bytes_wipe(&response);
	return result;
}
