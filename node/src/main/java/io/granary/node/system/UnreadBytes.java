package io.granary.node.system;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;

/** Asks Linux whether a socket has bytes that the process has not read. Netty has no call for that. */
final class UnreadBytes {

    private static final int MSG_PEEK = 2;
    private static final long SINK = Arena.global().allocate(1).address();

    /** The shape is that of all other system calls, because each shape costs the JVM 0.1 s. */
    private static final MethodHandle RECV = Linker.nativeLinker().downcallHandle(
            Linker.nativeLinker().defaultLookup().find("recv").orElseThrow(),
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_LONG));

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
