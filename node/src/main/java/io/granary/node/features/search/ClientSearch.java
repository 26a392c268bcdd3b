package io.granary.node.features.search;

import io.granary.modules.search.AllShards;
import io.granary.modules.search.ClusterStatistics;
import io.granary.modules.search.MergedSearch;
import io.granary.modules.search.NodeSearch;
import io.granary.node.config.Latin1;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One request of a client, on behalf of which this node asks the {@link Shards}, perhaps several times. Not for an event loop. */
final class ClientSearch implements AllShards {

    private static final String ADVICE = ". The option TIMEOUT gives a search more time";

    private final byte[][] arguments;
    private final Request request;
    private final SlotQuestion wanted;
    private final BooleanSupplier connected;
    private final Shards shards;
    private final KnownStatistics known;
    private final HeapShare share;

    /** The statistics for scores; null before the first search. */
    private @Nullable String sum;

    /** @param connected whether the client is still there */
    ClientSearch(
            byte[][] arguments, SlotQuestion wanted, BooleanSupplier connected, Shards shards, KnownStatistics known, HeapShare share) {
        this.arguments = arguments;
        request = InternalRequests.of(arguments);
        this.wanted = wanted;
        this.connected = connected;
        this.shards = shards;
        this.known = known;
        this.share = share;
    }

    /** How long a node may take for a search: as TIMEOUT says, but not for ever. */
    static long timeoutMs(Request request) {
        int askedMs = MergedSearch.timeoutMs(request);
        return askedMs == 0 ? Shards.NODE_TIMEOUT_MS : askedMs;
    }

    Request request() {
        return request;
    }

    /** Another request of the same client. */
    ClientSearch with(byte[][] other) {
        return new ClientSearch(other, wanted, connected, shards, known, share);
    }

    /** The same request without the restrictions of the user. The client must not get the result. */
    ClientSearch withAllKeys() {
        return new ClientSearch(arguments, new SlotQuestion(SlotSet.ALL, false, NameFilter.ALL), connected, shards, known, share);
    }

    /** The same request with further options. */
    ClientSearch with(List<String> options) {
        return options.isEmpty() ? this : with(followedBy(options));
    }

    private byte[][] followedBy(List<String> options) {
        return Stream.concat(Arrays.stream(arguments), options.stream().map(Latin1::bytes)).toArray(byte[][]::new);
    }

    @Override
    public AllShards within(String scope) {
        SlotQuestion narrower = new SlotQuestion(wanted.slots(), false, wanted.readable(), wanted.noTouch(), scope);
        return new ClientSearch(arguments, narrower, connected, shards, known, share);
    }

    @Override
    public int count() {
        return shards.count();
    }

    @Override
    public HeapShare share() {
        return share;
    }

    @Override
    public List<Frame> search(List<String> options, RowMemory memory) {
        if (sum == null) {
            sum = statistics(memory);
        }
        return ask(followedBy(options), sum, memory);
    }

    /** Asks for statistics if the reply depends on scores. So the number of shards does not change the order. */
    private String statistics(RowMemory memory) {
        String found = MergedSearch.isScored(request) ? known.find(arguments) : ClusterStatistics.NONE;
        if (found == null) {
            found = ClusterStatistics.sum(ask(arguments, NodeSearch.ASKED, memory));
            if (ClusterStatistics.needHighest(request)) {
                found = ClusterStatistics.withHighest(found, ask(arguments, NodeSearch.ASKED + found, memory));
            }
            known.put(arguments, found);
        }
        return found;
    }

    /** Sends the client's request as it is. */
    List<Frame> ask(RowMemory memory) {
        return ask(arguments, ClusterStatistics.NONE, memory);
    }

    @Override
    public List<Frame> ask(List<String> other, RowMemory memory) {
        return ask(other.stream().map(Latin1::bytes).toArray(byte[][]::new), ClusterStatistics.NONE, memory);
    }

    /** As on a single node, a search waits while an index reads the keys that were there before it, for example after a restart. */
    private List<Frame> ask(byte[][] words, String statistics, RowMemory memory) {
        long usedBefore = memory.used();
        while (true) {
            try {
                return shards.ask(wanted, words, statistics, timeoutMs(request), memory);
            } catch (CommandException failure) {
                boolean timed = MergedSearch.timeoutMs(request) > 0;
                if (failure.text().startsWith(Shards.TIMED_OUT)) {
                    // with TIMEOUT, the error is that of Redis
                    throw new CommandException(timed ? Shards.TIMED_OUT : failure.text() + ADVICE);
                }
                if (timed || !failure.text().equals(LocalSearches.STILL_READS) || !connected.getAsBoolean()) {
                    throw failure;
                }
                memory.give(memory.used() - usedBefore);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
                throw new CommandException(Shards.TIMED_OUT);
            }
        }
    }
}
