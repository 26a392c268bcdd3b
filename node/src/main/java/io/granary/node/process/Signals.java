package io.granary.node.process;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.system.SystemCalls;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/**
 * The effect of signals on a node. TERM and INT request an orderly shutdown. A second INT ends the process at once. HUP and
 * USR1 do nothing. The JDK's class for signals is in {@code sun.misc}. Its use causes a compiler warning that cannot be
 * suppressed, so this class uses reflection. If the JDK's class is missing, the signals keep their default effect.
 *
 * <p>A shell starts background processes of a script with INT ignored. The JVM then installs no handler for INT. redis-server
 * does, and scripts rely on it. So this class first restores the default effect of the signal.
 */
final class Signals implements InvocationHandler {
    private static final long SIG_DFL = 0;

    private final Configuration configuration;
    private final NodeLog log;
    private final Shutdown shutdown;
    private final Runnable abort;

    private Signals(Configuration configuration, NodeLog log, Shutdown shutdown, Runnable abort) {
        this.configuration = configuration;
        this.log = log;
        this.shutdown = shutdown;
        this.abort = abort;
    }

    /**
     * Installs the handlers.
     *
     * @param abort ends the process with a failure, at once
     */
    static void handle(Configuration configuration, NodeLog log, Shutdown shutdown, Runnable abort) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Method handle = signal.getMethod("handle", signal, handler);
            Object ours = Proxy.newProxyInstance(Signals.class.getClassLoader(), new Class<?>[] {handler},
                    new Signals(configuration, log, shutdown, abort));
            Object ignored = handler.getField("SIG_IGN").get(null);
            for (String name : new String[] {"TERM", "INT", "HUP", "USR1"}) {
                boolean ends = name.equals("TERM") || name.equals("INT");
                Object number = signal.getConstructor(String.class).newInstance(name);
                Object before = handle.invoke(null, number, ends ? ours : ignored);
                if (ends && before == ignored) {
                    call("signal", (int) signal.getMethod("getNumber").invoke(number), SIG_DFL);
                    handle.invoke(null, number, ours);
                }
            }
        } catch (ReflectiveOperationException failure) {
            log.warning("Signals keep their usual effect: " + failure);
        }
    }

    /** Begins a session, so that Ctrl-C for the calling script does not reach the node. macOS has no program for this. */
    static void leaveTerminal() {
        call("setsid", 0, 0);
    }

    private static void call(String function, long first, long second) {
        MethodHandle call = SystemCalls.find(function).orElseThrow();
        try {
            long _ = (long) call.invokeExact(first, second, 0L, 0, 0, 0L);
        } catch (Throwable failure) {
            throw new IllegalStateException(function + " failed", failure);
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
        return switch (method.getName()) {
            case "handle" -> {
                received(arguments[0].toString());
                yield null;
            }
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            default -> "the signals of a node";
        };
    }

    private void received(String signal) {
        if (shutdown.isRequested() && signal.equals("SIGINT")) {
            say("You insist... exiting now.");
            abort.run();
        }
        say("Received " + signal + " scheduling shutdown...");
        String words = configuration.choice(signal.equals("SIGINT") ? "shutdown-on-sigint" : "shutdown-on-sigterm").value();
        shutdown.request(Shutdown.Wish.of(words, () -> log.warning(
                signal + " received but errors trying to shut down the server, check the logs for more information")).bySignal());
    }

    private void say(String message) {
        log.signal(message, System.currentTimeMillis() / 1000);
    }
}
