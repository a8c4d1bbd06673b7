package localhsm.internal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The response from a native operation. Read the values in order. Each blob is zeroed in the response once it is read.
 */
public final class Answer {
    private final ByteBuffer data;

    Answer(byte[] bytes) {
        data = ByteBuffer.wrap(bytes);
    }

    public boolean hasMore() {
        return data.hasRemaining();
    }

    public long number() {
        return data.getLong();
    }

    public boolean flag() {
        return number() != 0;
    }

    public byte[] blob() {
        byte[] blob = new byte[data.getInt()];
        data.get(blob);
        Arrays.fill(data.array(), data.position() - blob.length, data.position(), (byte) 0);
        return blob;
    }

    public String text() {
        return new String(blob(), StandardCharsets.UTF_8);
    }
}
