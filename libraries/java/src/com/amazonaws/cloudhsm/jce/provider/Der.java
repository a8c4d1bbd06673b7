package com.amazonaws.cloudhsm.jce.provider;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.Objects;
import localhsm.internal.Buffer;

/** A minimal DER encoder and decoder for keys and signatures. The JDK's DER classes aren't a public API. */
final class Der {
    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int SEQUENCE = 0x30;

    private Der() {}

    static byte[] element(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        int width = length > 0xff ? 2 : 1;
        Buffer element = new Buffer().addNumber(tag, 1);
        if (length > 0x7f) {
            element.addNumber(0x80 + width, 1);
        }
        element.addNumber(length, width);
        for (byte[] part : parts) {
            element.add(part);
        }
        return element.take();
    }

    static byte[] integer(BigInteger number) {
        return element(INTEGER, number.toByteArray());
    }

    /**
     * Returns the contents of a nested element. Each index in {@code path} selects an element at the next level of
     * nesting. Tags are not checked.
     *
     * @throws IndexOutOfBoundsException if there is no such element
     */
    static byte[] content(byte[] der, int... path) {
        int start = 0;
        int length = der.length;
        for (int index : path) {
            length = 0;
            for (int i = 0; i <= index; i++) {
                start += length + 2;
                int first = der[start - 1] & 0xff;
                length = first < 0x80 ? first : 0;
                for (int j = 0x80; j < first; j++) {
                    length = length << 8 | der[start++] & 0xff;
                }
                Objects.checkFromIndexSize(start, length, der.length);
            }
        }
        return Arrays.copyOfRange(der, start, start + length);
    }

    static BigInteger number(byte[] der, int... path) {
        return new BigInteger(1, content(der, path));
    }
}
