package io.granary.node.tls;

import java.io.ByteArrayOutputStream;
import java.security.InvalidKeyException;
import java.util.Arrays;

/** The part of the key encoding (DER, ITU-T X.690) that is needed to convert old key formats into the one that Java reads. */
final class Der {

    static final int INTEGER = 0x02;
    static final int OCTET_STRING = 0x04;
    static final int SEQUENCE = 0x30;

    private final byte[] bytes;
    private int at;

    Der(byte[] bytes) {
        this.bytes = bytes;
    }

    boolean hasMore() {
        return at < bytes.length;
    }

    int tag() throws InvalidKeyException {
        require(1);
        return bytes[at] & 0xFF;
    }

    /** Returns the content of the next element. It must have the given tag. */
    byte[] next(int tag) throws InvalidKeyException {
        if (tag() != tag) {
            throw damaged();
        }
        at++;
        int length = length();
        require(length);
        at += length;
        return Arrays.copyOfRange(bytes, at - length, at);
    }

    private int length() throws InvalidKeyException {
        require(1);
        int first = bytes[at++] & 0xFF;
        if (first < 0x80) {
            return first;
        }
        int count = first & 0x7F;
        require(count);
        if (count == 0 || count > 3) {
            throw damaged();
        }
        int length = 0;
        for (int i = 0; i < count; i++) {
            length = length << 8 | (bytes[at++] & 0xFF);
        }
        return length;
    }

    private void require(int count) throws InvalidKeyException {
        if (bytes.length - at < count) {
            throw damaged();
        }
    }

    private static InvalidKeyException damaged() {
        return new InvalidKeyException("the key is damaged");
    }

    /** Encodes an element from other elements or from bytes. */
    static byte[] element(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream(length + 5);
        out.write(tag);
        if (length >= 0x80) {
            // A long length is encoded in as few bytes as possible, after the number of these bytes.
            int count = length < 1 << 8 ? 1 : length < 1 << 16 ? 2 : 3;
            out.write(0x80 | count);
            for (int shift = 8 * (count - 1); shift > 0; shift -= 8) {
                out.write(length >> shift);
            }
        }
        out.write(length);
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }
}
