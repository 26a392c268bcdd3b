package io.granary.persistence.codec;

import java.nio.ByteBuffer;

/**
 * The seven bytes before a compressed frame, which name its codec and its content: a Valkey Compressed Stream.
 *
 * <pre>
 * "VCS" | version 1 | codec | reserved 0 | content
 * </pre>
 *
 * Source: compression_stream.h of Valkey 9.2.
 */
public enum Envelope {
    /** An RDB, in one frame. */
    RDB(1),
    /** Commands. The stream has no end, and may have several frames. */
    COMMANDS(2);

    public static final String MAGIC = "VCS";

    static final int BYTES = 7;

    private static final int VERSION = 1;
    private static final int VERSION_AT = 3;
    private static final int CODEC_AT = 4;
    private static final int RESERVED_AT = 5;
    private static final int CONTENT_AT = 6;

    private final int content;

    Envelope(int content) {
        this.content = content;
    }

    ByteBuffer header(Codec codec) {
        return ByteBuffer.wrap(new byte[] {'V', 'C', 'S', VERSION, (byte) codec.id, 0, (byte) content});
    }

    /** Whether an envelope can begin with the bytes before the position of this buffer. */
    static boolean mayBeginWith(ByteBuffer head) {
        for (int i = 0; i < Math.min(head.position(), MAGIC.length()); i++) {
            if (head.get(i) != MAGIC.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** The codec of a complete envelope. */
    Codec codec(ByteBuffer head) throws CodecException {
        if (head.get(VERSION_AT) == VERSION && head.get(RESERVED_AT) == 0 && head.get(CONTENT_AT) == content) {
            for (Codec codec : Codec.values()) {
                if (codec.id == head.get(CODEC_AT)) {
                    return codec;
                }
            }
        }
        throw new CodecException("the compressed data has a format that this version does not know (version " + head.get(VERSION_AT)
                + ", codec " + head.get(CODEC_AT) + ", flags " + head.get(RESERVED_AT) + ", content " + head.get(CONTENT_AT) + ")");
    }
}
