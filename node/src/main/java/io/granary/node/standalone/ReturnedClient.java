package io.granary.node.standalone;

import io.netty.buffer.ByteBuf;

/**
 * What the former owner of the server returns of a client: a line with the length of the requests and the state of the session, and then
 * the requests that have not run. See {@link Departure}.
 */
final class ReturnedClient {

    private static final int LINE_BYTES_MAX = 32 * 1024;

    private final ByteBuf requests;
    private final long bytesMax;
    private final StringBuilder line = new StringBuilder();
    /** The length of the requests; -1 until the line is complete. */
    private long length = -1;
    private String state = "";

    /**
     * @param requests gets the requests
     * @param bytesMax the most bytes that they may have
     */
    ReturnedClient(ByteBuf requests, long bytesMax) {
        this.requests = requests;
        this.bytesMax = bytesMax;
    }

    /** Takes the next bytes. Returns false if no correct node sends them. */
    boolean take(ByteBuf bytes) {
        while (length < 0 && bytes.isReadable()) {
            char next = (char) bytes.readUnsignedByte();
            if (next != '\n') {
                line.append(next);
                if (line.length() > LINE_BYTES_MAX) {
                    return false;
                }
            } else if (!parse(line.toString())) {
                return false;
            }
        }
        if ((long) requests.readableBytes() + bytes.readableBytes() > Math.max(0, length)) {
            return false;
        }
        requests.writeBytes(bytes);
        return true;
    }

    private boolean parse(String head) {
        String[] parts = head.split(" ", 2);
        if (parts.length != 2 || !parts[0].matches("[0-9]{1,10}") || Long.parseLong(parts[0]) > bytesMax) {
            return false;
        }
        length = Long.parseLong(parts[0]);
        state = parts[1];
        return true;
    }

    boolean isComplete() {
        return requests.readableBytes() == length;
    }

    /** See {@link SessionState}. */
    String state() {
        return state;
    }

    ByteBuf requests() {
        return requests;
    }
}
