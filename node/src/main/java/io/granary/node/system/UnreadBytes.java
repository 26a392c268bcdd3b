package io.granary.node.system;

import java.lang.foreign.Arena;
import java.lang.invoke.MethodHandle;

/** Asks Linux whether a socket has bytes that the process has not read. Netty has no call for that. */
final class UnreadBytes {

    private static final int MSG_PEEK = 2;
    private static final long SINK = Arena.global().allocate(1).address();
    private static final MethodHandle RECV = SystemCalls.find("recv").orElseThrow();

    private UnreadBytes() {}

    /** @param socket the descriptor of a non-blocking socket */
    static boolean exist(int socket) {
        try {
            return (long) RECV.invokeExact((long) socket, SINK, 1L, MSG_PEEK, 0, 0L) > 0;
        } catch (Throwable failure) {
            throw new IllegalStateException("a system call failed in an unknown way", failure);
        }
    }
}
