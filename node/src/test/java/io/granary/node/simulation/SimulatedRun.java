package io.granary.node.simulation;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/** Replaces the call of a test by plays in the simulated JVM. */
abstract class SimulatedRun implements InvocationInterceptor {

    private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(Long.getLong("granary.seconds", Long.MAX_VALUE));

    /** Returns the reports of the plays that have failed. */
    abstract List<String> playAll(Class<?> type, Method method);

    @Override
    public void interceptBeforeEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
    }

    @Override
    public void interceptAfterEachMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
    }

    @Override
    public void interceptTestMethod(Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context) {
        invocation.skip();
        List<String> problems = playAll(call.getTargetClass(), call.getExecutable());
        if (!problems.isEmpty()) {
            throw new AssertionError(String.join("\n\n", problems));
        }
    }

    /** Whether {@code -Dgranary.seconds} leaves real time for a further play. */
    static boolean hasTime(long begunNanos) {
        return System.nanoTime() - begunNanos < NANOS_MAX;
    }

    static Outcome play(Play play) {
        long begunNanos = System.nanoTime();
        Outcome outcome = SimulatedJvm.SHARED.play(play);
        System.out.printf(Locale.ROOT, "%s %s, hash %016x, %d turns, %.1f s in %.1f s%n", play,
                outcome.failure() == null ? "passes" : "FAILS", outcome.hash(), outcome.turns(), outcome.nanos() / 1e9,
                (System.nanoTime() - begunNanos) / 1e9);
        return outcome;
    }
}
