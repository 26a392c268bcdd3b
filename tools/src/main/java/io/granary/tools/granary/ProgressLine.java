package io.granary.tools.granary;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One line about a long work until it is closed: how much is done, how fast, and the time that is left. On a terminal, it rewrites the
 * line; otherwise it prints a line now and then, with {@code --json} on the error stream. If the user interrupts the work, it says how to
 * continue.
 */
final class ProgressLine implements AutoCloseable {

    private static final int TERMINAL_PERIOD_MS = 200;
    private static final int PERIOD_MS = 3000;
    private static final double NS_PER_SECOND = 1e9;
    private static final long MINUTE = 60;
    private static final long HOUR = 3600;
    private static final String BYTES = "bytes";
    /** Returns to the beginning of the line and erases the previous text. */
    private static final String ERASE = "\r\u001b[K";

    private final Screen screen;
    private final Supplier<Work> work;
    private final boolean terminal;
    private final Work first;
    private final long startNs = System.nanoTime();
    private final CountDownLatch done = new CountDownLatch(1);
    private final Thread writer;
    private final Thread advice;

    /**
     * What is done by now.
     *
     * @param share the completed part of the work, from 0 to 1; 0 if it is not known
     * @param amounts the first one is shown in full, the others only as rates
     * @param awaited the condition that ends the work after all amounts are done; empty if it waits for none
     */
    record Work(double share, List<Amount> amounts, String awaited) {

        Work(double share, Amount... amounts) {
            this(share, List.of(amounts), "");
        }
    }

    /**
     * A number of things that are done.
     *
     * @param all how many there are; 0 if the line does not show it
     * @param unit {@code slots}, {@code keys} or {@code bytes}
     */
    record Amount(long done, long all, String unit) {

        static Amount keys(long done) {
            return new Amount(done, 0, "keys");
        }

        static Amount bytes(long done) {
            return new Amount(done, 0, BYTES);
        }

        private String text() {
            return shown(done) + (all > 0 ? " of " + shown(all) : "") + name();
        }

        private String rate(Amount before, double seconds) {
            return shown(Math.round(Math.max(0, done - before.done) / seconds)) + name() + "/s";
        }

        private String shown(long number) {
            return unit.equals(BYTES) ? Table.size(number) : Table.grouped(number);
        }

        private String name() {
            return unit.equals(BYTES) ? "" : " " + unit;
        }
    }

    /** @param next what the user can do after an interruption: {@code the same command continues} */
    ProgressLine(Screen screen, Supplier<Work> work, String next) {
        this(screen, work, next, GranaryCli.onTerminal() && !screen.json());
    }

    ProgressLine(Screen screen, Supplier<Work> work, String next, boolean terminal) {
        this.screen = screen;
        this.work = work;
        this.terminal = terminal;
        this.first = work.get();
        this.advice = Thread.ofPlatform().unstarted(() -> screen.warn((terminal ? ERASE : "") + "granary: interrupted; " + next));
        Runtime.getRuntime().addShutdownHook(advice);
        this.writer = Thread.ofVirtual().name("progress").start(this::write);
    }

    private void write() {
        try {
            while (!done.await(terminal ? TERMINAL_PERIOD_MS : PERIOD_MS, TimeUnit.MILLISECONDS)) {
                String text = text(first, work.get(), seconds());
                if (terminal) {
                    screen.sayPart(ERASE + text);
                } else if (screen.json()) {
                    screen.warn(text);
                } else {
                    screen.say(text);
                }
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    double seconds() {
        return Math.max(1e-3, (System.nanoTime() - startNs) / NS_PER_SECOND);
    }

    /**
     * {@code 512 of 4,096 slots (31 %), 120 slots/s, 45,000 keys/s, 12 s left}. Rates and time count from the beginning of this line,
     * because an earlier command may have done a part of the work.
     */
    static String text(Work before, Work now, double seconds) {
        StringBuilder text = new StringBuilder(now.amounts().getFirst().text());
        if (!now.awaited().isEmpty()) {
            return text + "; waiting until " + now.awaited();
        }
        if (now.share() > 0) {
            text.append(String.format(Locale.ROOT, " (%.0f %%)", Math.floor(now.share() * 100)));
        }
        for (int i = 0; i < now.amounts().size(); i++) {
            text.append(", ").append(now.amounts().get(i).rate(before.amounts().get(i), seconds));
        }
        double part = now.share() - before.share();
        return text + (part > 0 && now.share() < 1 ? ", " + time(Math.round((1 - now.share()) / part * seconds)) + " left" : "");
    }

    private static String time(long seconds) {
        return seconds < 2 * MINUTE ? seconds + " s" : seconds < 2 * HOUR ? seconds / MINUTE + " min" : seconds / HOUR + " h";
    }

    /** Stops the updates. */
    @Override
    public void close() {
        done.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(advice);
        } catch (IllegalStateException _) {
            // the process is ending, and the advice is on its way
        }
        try {
            writer.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        if (terminal) {
            screen.sayPart(ERASE);
        }
    }
}
