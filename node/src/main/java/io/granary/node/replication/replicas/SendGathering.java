package io.granary.node.replication.replicas;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollChannelOption;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets the operating system collect the bytes that are sent to a connection in quick succession, so that the receiver is woken once
 * for all of them. These wakes are most of what a replica costs a busy primary.
 *
 * <p>An event loop is calm if it has slept since the last send, or has had a turn with a single connection to serve. Its next send
 * leaves at once ({@link LogSender#wake}). If the event loop is not calm, a send within {@value #PERIOD_MICROS}
 * microseconds after the last one is delayed. It leaves when this period is over, or when the event loop goes to sleep. The bytes wait in
 * the operating system and not in this process ({@code TCP_CORK}, see tcp(7)). So they are sent even if the process is killed meanwhile.
 *
 * <p>Only connections of epoll support this; on others all bytes leave at once. Used on the event loop of the connection.
 */
final class SendGathering {

    static final long PERIOD_MICROS = 500;
    private static final long PERIOD_NANOS = TimeUnit.MICROSECONDS.toNanos(PERIOD_MICROS);

    private final Channel channel;
    private final LongSupplier nanos;
    private final Loop loop;
    private final Runnable look = this::look;
    private final Runnable beforeSleep = this::endBeforeSleep;
    private boolean gathers;
    /** The next check of the time, while bytes are collected. */
    private Future<?> nextLook;
    /** Whether the event loop will call this object before it sleeps. */
    private boolean awaitsSleep;
    /** When bytes last left. Collected bytes leave one period later. */
    private long leftNanos;
    /** The number of calm turns of the event loop when bytes last left. */
    private long leftCalmTurns;

    /** The event loop of the connection. Its methods are called on this event loop. */
    interface Loop {

        /** How many turns of the event loop began after a sleep, or with a single connection to serve. */
        long calmTurns();

        /** Runs an action once, before the event loop next goes to sleep. */
        void beforeSleep(Runnable action);
    }

    SendGathering(Channel channel, LongSupplier nanos, Loop loop) {
        this.channel = channel;
        this.nanos = nanos;
        this.loop = loop;
        leftNanos = nanos.getAsLong() - PERIOD_NANOS;
    }

    /** Whether the event loop is not busy, so that a send may come before its other work. */
    boolean isCalm() {
        return loop.calmTurns() != leftCalmTurns;
    }

    /** Called before bytes are written for which no client waits. */
    void begin() {
        long now = nanos.getAsLong();
        if (!gathers && !isCalm() && now - leftNanos < PERIOD_NANOS && cork(true)) {
            gathers = true;
            lookLater(now);
        } else if (!gathers) {
            left(now);
        } else if (!awaitsSleep && isCalm()) {
            end(now);
        }
        awaitSleep();
    }

    /** Called after these bytes were written. If the period is over, they leave with the collected ones. */
    void written() {
        if (gathers) {
            endIfOver(nanos.getAsLong());
        }
    }

    /**
     * Called after bytes were written for which a client waits. They leave now, together with the collected ones. If there were
     * none, there are few writes, so the next write need not wait either.
     */
    void hurry() {
        long now = nanos.getAsLong();
        if (gathers) {
            end(now);
        } else {
            leftNanos = now - PERIOD_NANOS;
        }
    }

    private void left(long now) {
        leftNanos = now;
        leftCalmTurns = loop.calmTurns();
    }

    private void look() {
        long now = nanos.getAsLong();
        endIfOver(now);
        lookLater(now);
    }

    /** Lets the collected bytes leave before the event loop sleeps. */
    void awaitSleep() {
        if (gathers && !awaitsSleep) {
            awaitsSleep = true;
            loop.beforeSleep(beforeSleep);
        }
    }

    private void endBeforeSleep() {
        awaitsSleep = false;
        if (gathers) {
            end(nanos.getAsLong());
        }
    }

    private void lookLater(long now) {
        if (gathers) {
            nextLook = channel.eventLoop().schedule(look, leftNanos + PERIOD_NANOS - now, TimeUnit.NANOSECONDS);
        }
    }

    private void endIfOver(long now) {
        if (gathers && now - leftNanos >= PERIOD_NANOS) {
            end(now);
        }
    }

    private void end(long now) {
        gathers = false;
        // otherwise the check would wake an event loop that has gone to sleep
        nextLook.cancel(false);
        left(now);
        cork(false);
    }

    private boolean cork(boolean on) {
        return channel.isOpen() && channel.config().setOption(EpollChannelOption.TCP_CORK, on);
    }
}
