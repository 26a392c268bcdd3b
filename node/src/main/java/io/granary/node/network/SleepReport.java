package io.granary.node.network;

import io.granary.node.client.ClientThread;
import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;

/**
 * Tells the thread of an event loop ({@link ClientThread}) when the event loop is about to sleep, because no socket is ready and no
 * task waits, and when it has a single socket to serve. The event loop looks once, and does not poll for a while before it sleeps: that
 * occupied a whole core for a single client, and saved no CPU time with 10 or 50 clients.
 *
 * <p>This check costs a system call before each sleep. So an event loop that has been idle for some turns checks only now and then, and
 * otherwise assumes that it will sleep.
 */
final class SleepReport implements SelectStrategy {

    /** After so many idle turns in a row, only one of so many turns checks the sockets first. */
    static final int IDLE_TURNS = 8;

    private long idleInARow;

    @Override
    public int calculateStrategy(IntSupplier ready, boolean hasTasks) throws Exception {
        boolean checks = hasTasks || idleInARow < IDLE_TURNS || idleInARow % IDLE_TURNS == 0;
        int now = checks ? ready.get() : 0;
        idleInARow = now > 1 ? 0 : idleInARow + 1;
        if (now > 0 || hasTasks) {
            if (now == 1) {
                ClientThread.servesOne();
            }
            return now;
        }
        ClientThread.sleeps();
        return SELECT;
    }
}
