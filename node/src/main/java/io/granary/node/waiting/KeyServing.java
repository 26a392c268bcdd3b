package io.granary.node.waiting;

import io.granary.node.client.Suspension;
import io.granary.node.dispatch.BlockedOnKeys;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.WokenExecution;
import io.granary.node.metrics.LoopStatistics;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.KeyWait;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * Serves blocked clients when a command on this event loop has changed one of their keys.
 *
 * <p>How an XADD reaches the client of an XREADGROUP:
 * <ol>
 * <li>XREADGROUP finds no entry and calls {@code call.await}. A {@link BlockedRequest} keeps a copy of the request.
 * <li>XADD reports its change ({@code call.changed}). The {@link SlotStore} finds that a client waits for the key, and notes the key
 *     as ready in the {@link StripeLock} of the slot.
 * <li>{@code Execution} calls {@link #serve(StripeLock)} before it releases this lock.
 * <li>XREADGROUP runs again, and its reply goes to the event loop of its client.
 * </ol>
 *
 * <p>BACKGROUND. Other clients must never see an element that a blocked client will get: LPUSH to a list on which a client is
 * blocked leaves no list behind. So this class serves the blocked clients after the unit that has made a key ready, and before
 * the locks of that unit are released. It serves the keys in the order of their changes, and the clients of a key in the order
 * of Redis, until the key has nothing left for them ({@code BlockingKeys}).
 *
 * <p>BEHAVIOR. First this class claims the client: from then on neither a timeout nor a closed connection can leave an element
 * without a receiver. Then the request of the client runs again from the start, as a unit of its own ({@link WokenExecution}). Its
 * reply goes to the event loop of the client, with the term of the write lease, so that a deposed primary does not deliver it. A
 * replica has no lease, and its clients only read. A move from one list to another may make a further key ready, which is served
 * next.
 */
final class KeyServing implements BlockedOnKeys {

    private final BlockedRequests clients;
    private final DispatchServices services;
    private final Keyspace keyspace;
    private final LoopStatistics statistics;
    private final WokenExecution execution;

    KeyServing(
            BlockedRequests clients, DispatchServices services, LoopStatistics statistics, ByteBufAllocator allocator,
            RandomGenerator random) {
        this.clients = clients;
        this.services = services;
        this.keyspace = services.keyspace();
        this.statistics = statistics;
        this.execution = new WokenExecution(services, statistics, allocator, random);
    }

    @Override
    public LongConsumer await(NodeCall call, KeyWait wait) {
        return BlockedRequest.begin(clients, services, statistics, call, wait)::ran;
    }

    /** Serves no client during loading, because the keys still have old values. */
    @Override
    public void serve(StripeLock lock) {
        while (lock.hasReadyKeys() && !services.condition().loading()) {
            lock.nextReadyKey().serve(services.clock().unixMs(), waiter -> waitsOn((BlockedRequest) waiter));
        }
    }

    /** Also serves the clients that have to check their keys again after some time. */
    @Override
    public void announceChanges() {
        clients.wakeDue(keyspace, services.clock().unixMs());
        // without a blocked client no key can be ready, and an idle node leaves all these locks alone
        int stripes = clients.isEmpty() ? 0 : keyspace.stripes();
        for (int i = 0; i < stripes; i++) {
            StripeLock lock = keyspace.stripe(i);
            // Without the lock this check may see old state. A script may hold the lock for long, so the next run checks again.
            if (lock.hasReadyKeys() && lock.tryLock()) {
                try {
                    if (services.condition().servesBlocked()) {
                        serve(lock);
                    }
                } finally {
                    lock.unlock();
                }
            }
        }
        if (services.log().active()) {
            services.log().wake();
        }
    }

    @Override
    public void close() {
        execution.close();
    }

    /** Runs the command of a client again. Returns whether the client still waits. */
    private boolean waitsOn(BlockedRequest client) {
        if (client.postponeIfHeld()) {
            return true;
        }
        if (!client.session().hasAbandonedWait() && !client.redirectIfMoved() && client.claim()) {
            client.session().runFor(() -> run(client));
        } else {
            // The wait has just ended, but the client's event loop has not yet taken the client out of its line.
            client.leaveLine();
        }
        return client.isInLine();
    }

    private void run(BlockedRequest client) {
        client.request(request -> {
            WokenExecution.Result result = execution.run(
                    client.session(), client.command(), request, client.slot(), client.keyWait(), client.reader());
            client.ended(result);
        });
        KeyWait next = execution.next();
        if (next != null) {
            client.waitOn(next);
        } else {
            client.leaveLine();
            client.forget();
            boolean reads = services.condition().replica() && !client.command().is(CommandFlag.WRITE);
            client.reply(reads ? Suspension.NO_WRITE : services.lease().term(), execution);
        }
    }
}
