package localhsm.internal;

import java.util.Arrays;

/** A growable byte buffer that zeroes its old storage, so that no copies of secret data are left behind. */
public final class Buffer {
    private byte[] data = new byte[128];
    private int length;

    private void reserve(int more) {
        if (more > data.length - length) {
            byte[] old = data;
            data = Arrays.copyOf(old, Math.max(Math.addExact(length, more), 2 * length));
            Arrays.fill(old, (byte) 0);
        }
    }

    public Buffer add(byte[] bytes) {
        return add(bytes, 0, bytes.length);
    }

    /** Appends bytes from an array. The array may be null if {@code count} is 0. */
    public Buffer add(byte[] bytes, int offset, int count) {
        if (count > 0) {
            reserve(count);
            System.arraycopy(bytes, offset, data, length, count);
            length += count;
        }
        return this;
    }

    /** Appends a number as {@code width} bytes in big-endian order. */
    public Buffer addNumber(long number, int width) {
        reserve(width);
        for (int i = width - 1; i >= 0; i--) {
            data[length++] = (byte) (number >>> 8 * i);
        }
        return this;
    }

    public int length() {
        return length;
    }

    /** Returns the buffer's contents followed by the given bytes, without modifying the buffer. */
    public byte[] with(byte[] bytes, int offset, int count) {
        byte[] all = Arrays.copyOf(data, Math.addExact(length, count));
        if (count > 0) {
            System.arraycopy(bytes, offset, all, length, count);
        }
        return all;
    }

    public byte[] copy() {
        return Arrays.copyOf(data, length);
    }

    /** Returns the contents and clears the buffer. */
    public byte[] take() {
        byte[] all = copy();
        clear();
        return all;
    }

    public void clear() {
        Arrays.fill(data, 0, length, (byte) 0);
        length = 0;
    }
}
