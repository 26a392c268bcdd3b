package io.granary.node.system;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.Optional;

/** The functions of the C library. All have the shape of the calls for memory, because each shape costs the JVM 0.1 s at the start. */
public final class SystemCalls {

    private SystemCalls() {}

    /** A handle of the type {@code (long, long, long, int, int, long) long}; empty if the library has no such function. */
    public static Optional<MethodHandle> find(String name) {
        FunctionDescriptor shape = FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_LONG);
        Linker linker = Linker.nativeLinker();
        return linker.defaultLookup().find(name).map(function -> linker.downcallHandle(function, shape));
    }
}
