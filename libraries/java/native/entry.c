/* The one native method. It calls the JVM only while it holds no lock. */
#include "libraries/java/native/call.h"

#include "base/secret.h"
#include "localhsm/crypto-context.h"

#include <jni.h>
#include <stdlib.h>

JNIEXPORT jbyteArray JNICALL Java_localhsm_internal_Native_run(
    JNIEnv *env, jclass class, jbyteArray given);

/*
 * A shutdown hook of Java would run beside those of the application, which may still use keys.
 * atexit comes after all of them, also after Runtime.halt, and before OpenSSL's own cleanup.
 */
JNIEXPORT jint JNICALL JNI_OnLoad(JavaVM *vm UNUSED, void *reserved UNUSED)
{
	return crypto_context_start(NULL) == 0 && atexit(call_end_all) == 0 ? JNI_VERSION_10
									    : JNI_ERR;
}

/* Returns null when memory runs out. */
JNIEXPORT jbyteArray JNICALL Java_localhsm_internal_Native_run(
    JNIEnv *env, jclass class UNUSED, jbyteArray given)
{
	jsize len = (*env)->GetArrayLength(env, given);
	struct secret request = SECRET_INIT;
	struct bytes answer = BYTES_INIT;
	jbyteArray result = NULL;

	if (secret_resize(&request, (size_t)len) != 0)
		return NULL;
	(*env)->GetByteArrayRegion(env, given, 0, len, (jbyte *)request.data);
	call_run(request.data, request.len, &answer);
	if (!bytes_failed(&answer) && answer.len <= INT32_MAX)
		result = (*env)->NewByteArray(env, (jsize)answer.len);
	if (result)
		(*env)->SetByteArrayRegion(
		    env, result, 0, (jsize)answer.len, (const jbyte *)answer.data);
	secret_done(&request);
	bytes_wipe(&answer);
	return result;
}
