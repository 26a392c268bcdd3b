package io.granary.node.simulation;

import io.granary.node.kit.GenerousWaits;
import io.granary.persistence.codec.Codec;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** The main class of the simulated JVM. It reads plays from its standard input, and writes their outcomes to its standard output. */
public final class Player {

    /** The process ends if a turn takes so long. A thread then waits where it cannot give way, or never waits. */
    private static final int TURN_SECONDS_MAX = Integer.getInteger("granary.watchdog", 120);

    private static final Path FILES = Path.of(System.getProperty("java.io.tmpdir"));
    private static final PrintStream ERRORS = System.err;

    /** Null between two plays. */
    private static volatile Simulation watched;

    private Player() {}

    /** What the threads of a play print goes into its log. */
    private static final class Notes extends ByteArrayOutputStream {

        @Override
        public void flush() {
            String text = toString(StandardCharsets.UTF_8);
            if (text.endsWith("\n")) {
                reset();
                if (Simulation.isRunning()) {
                    Simulation.current().print(text);
                } else {
                    ERRORS.print(text);
                }
            }
        }
    }

    @SuppressWarnings("deprecation") // there is no other way to give all sockets an implementation
    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        // a play that fails may leave other streams in their place
        InputStream plays = System.in;
        PrintStream outcomes = System.out;
        System.setOut(new PrintStream(new Notes(), true, StandardCharsets.UTF_8));
        System.setErr(System.out);
        new GenerousWaits().beforeAll(null);
        Socket.setSocketImplFactory(BlockingSocket::new);
        ServerSocket.setSocketFactory(BlockingSocket::new);
        // all simulated threads are virtual, and short searches are to run on them as in a server
        System.setProperty("granary.large-stacks", "true");
        // unpacking a library draws a random name, which would change the first play that uses it
        Stream.of(Codec.values()).forEach(Codec::unavailable);
        Thread.ofPlatform().daemon().name("watchdog").start(Player::watch);
        while (true) {
            Play play;
            try {
                play = (Play) new ObjectInputStream(plays).readObject();
            } catch (EOFException _) {
                // a play may have left a shutdown hook, whose simulated thread would never run
                Runtime.getRuntime().halt(0);
                return;
            }
            Outcome outcome = play(play);
            ObjectOutputStream answer = new ObjectOutputStream(outcomes);
            answer.writeObject(outcome);
            answer.flush();
        }
    }

    private static Outcome play(Play play) throws IOException, ReflectiveOperationException {
        Folders.delete(FILES);
        Files.createDirectory(FILES);
        Class<?> type = Class.forName(play.testClass());
        Method method = ReflectionSupport.findMethods(type, each -> each.getName().equals(play.method()), HierarchyTraversalMode.TOP_DOWN)
                .getFirst();
        Simulation simulation = new Simulation(play);
        watched = simulation;
        Throwable failure = simulation.play(() -> call(type, method));
        watched = null;
        if (failure == null) {
            return simulation.outcome(null);
        }
        Path kept = Path.of(play.folder());
        Folders.delete(kept);
        Folders.copy(FILES, Files.createDirectories(kept));
        Files.write(kept.resolve("log"), simulation.log().stream().map(Simulation.Line::toString).toList());
        Files.writeString(kept.resolve("threads"), simulation.scheduler().stacks());
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return simulation.outcome(text.toString().stripTrailing());
    }

    /** Runs a test as JUnit does. */
    private static void call(Class<?> type, Method test) {
        try {
            Object instance = ReflectionSupport.newInstance(type);
            for (Field field : AnnotationSupport.findAnnotatedFields(type, TempDir.class)) {
                ReflectionSupport.makeAccessible(field).set(instance, newFolder());
            }
            callAll(BeforeEach.class, instance);
            ReflectionSupport.invokeMethod(test, instance, Stream.of(test.getParameters()).map(_ -> newFolder()).toArray());
            callAll(AfterEach.class, instance);
        } catch (IllegalAccessException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static void callAll(Class<? extends Annotation> kind, Object instance) {
        AnnotationSupport.findAnnotatedMethods(instance.getClass(), kind, HierarchyTraversalMode.TOP_DOWN)
                .forEach(method -> ReflectionSupport.invokeMethod(method, instance));
    }

    private static Path newFolder() {
        try {
            return Files.createTempDirectory("folder");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static void watch() {
        long turns = -1;
        int stillSeconds = 0;
        while (true) {
            LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
            Simulation simulation = watched;
            long before = turns;
            turns = simulation == null ? -1 : simulation.scheduler().turns();
            stillSeconds = simulation != null && turns == before ? stillSeconds + 1 : 0;
            if (stillSeconds > TURN_SECONDS_MAX) {
                ERRORS.println("One turn has taken " + TURN_SECONDS_MAX + " s.\n" + simulation.scheduler().stacks());
                Runtime.getRuntime().halt(1);
            }
        }
    }
}
