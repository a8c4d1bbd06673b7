package localhsm.internal;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Calls the native library. The format of requests and responses is described in native/call.h. */
public final class Native {
    private Native() {}

    private static native byte[] run(byte[] request);

    /** Runs a native operation that doesn't need a session. */
    public static Answer callAlone(String operation, Object... arguments) {
        return call(operation, 0, arguments);
    }

    /** Runs a native operation. On failure, throws an unchecked exception whose cause is a {@link Refusal}. */
    public static Answer call(String operation, long session, Object... arguments) {
        NativeLibrary.require();
        Buffer buffer = new Buffer();
        write(buffer, new Object[] {operation, session, arguments});
        byte[] request = buffer.take();
        byte[] result = run(request);
        Arrays.fill(request, (byte) 0);
        if (result == null) {
            throw new OutOfMemoryError("The provider's native library ran out of memory");
        }
        Answer answer = new Answer(result);
        String error = answer.text();
        if (!error.isEmpty()) {
            throw new Refusal(error, answer.number(), answer.text(), answer.text(), answer.flag()).unchecked();
        }
        return answer;
    }

    /** Prepares a message that may quote the application's text. The native library rejects NUL characters. */
    public static String printable(String message) {
        return message.replace('\0', '?');
    }

    /** Serializes an argument. An Object array is flattened into its elements, and null is written as an empty blob. */
    private static void write(Buffer buffer, Object value) {
        if (value == null) {
            buffer.addNumber(0, Integer.BYTES);
        } else if (value instanceof String text) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            buffer.addNumber(bytes.length + 1, Integer.BYTES).add(bytes).addNumber(0, 1);
        } else if (value instanceof byte[] bytes) {
            buffer.addNumber(bytes.length, Integer.BYTES).add(bytes);
        } else if (value instanceof Number number) {
            buffer.addNumber(number.longValue(), Long.BYTES);
        } else if (value instanceof char[] password) {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(CharBuffer.wrap(password));
            buffer.addNumber(bytes.limit(), Integer.BYTES).add(bytes.array(), 0, bytes.limit());
            Arrays.fill(bytes.array(), (byte) 0);
        } else if (value instanceof Object[] elements) {
            for (Object element : elements) {
                write(buffer, element);
            }
        } else {
            List<?> list = (List<?>) value;
            write(buffer.addNumber(list.size(), Long.BYTES), list.toArray());
        }
    }
}
