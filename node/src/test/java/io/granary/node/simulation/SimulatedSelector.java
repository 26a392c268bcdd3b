package io.granary.node.simulation;

import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.spi.AbstractSelectableChannel;
import java.nio.channels.spi.AbstractSelectionKey;
import java.nio.channels.spi.AbstractSelector;
import java.nio.channels.spi.SelectorProvider;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/** A selector for the channels of the simulated network. */
final class SimulatedSelector extends AbstractSelector {

    /** An event loop polls while it has tasks, and just before a timer. After so many polls in vain, each further one takes time. */
    private static final int FREE_POLLS = 3;
    private static final long POLL_NANOS = 100_000;

    private final Signal signal = new Signal();
    private final List<Key> keys = new ArrayList<>();
    private final Set<SelectionKey> selected = new LinkedHashSet<>();
    private boolean woken;
    private int vainPolls;

    /** A channel of the simulated network. */
    interface Selectable {
        Endpoint endpoint();
    }

    private final class Key extends AbstractSelectionKey {

        private final AbstractSelectableChannel channel;
        private final Endpoint endpoint;
        private int wanted;
        private int ready;

        Key(AbstractSelectableChannel channel) {
            this.channel = channel;
            endpoint = ((Selectable) channel).endpoint();
            endpoint.signal = signal;
        }

        @Override
        public SelectableChannel channel() {
            return channel;
        }

        @Override
        public Selector selector() {
            return SimulatedSelector.this;
        }

        @Override
        public int interestOps() {
            requireValid();
            return wanted;
        }

        @Override
        public SelectionKey interestOps(int operations) {
            requireValid();
            wanted = operations;
            return this;
        }

        @Override
        public int readyOps() {
            requireValid();
            return ready;
        }

        private void requireValid() {
            if (!isValid()) {
                throw new CancelledKeyException();
            }
        }
    }

    SimulatedSelector(SelectorProvider provider) {
        super(provider);
    }

    @Override
    protected SelectionKey register(AbstractSelectableChannel channel, int operations, Object attachment) {
        Key key = new Key(channel);
        key.interestOps(operations).attach(attachment);
        keys.add(key);
        return key;
    }

    @Override
    public Set<SelectionKey> keys() {
        return new LinkedHashSet<>(keys);
    }

    @Override
    public Set<SelectionKey> selectedKeys() {
        return selected;
    }

    @Override
    public int selectNow() {
        Scheduler scheduler = Simulation.current().scheduler();
        if (vainPolls >= FREE_POLLS) {
            scheduler.stall(POLL_NANOS);
        }
        int count = collect();
        vainPolls = count == 0 ? vainPolls + 1 : 0;
        return count;
    }

    @Override
    public int select(long timeoutMs) {
        vainPolls = 0;
        signal.await(() -> woken || !isOpen() || isAnyReady(), timeoutMs);
        return collect();
    }

    @Override
    public int select() {
        return select(0);
    }

    private boolean isAnyReady() {
        for (Key key : keys) {
            if (key.isValid() && (key.endpoint.readyOperations() & key.wanted) != 0) {
                return true;
            }
        }
        return false;
    }

    /** Adds the ready keys to the selected ones, from any key on. Returns their number. */
    private int collect() {
        if (!isOpen()) {
            throw new ClosedSelectorException();
        }
        woken = false;
        for (SelectionKey cancelled : cancelledKeys()) {
            keys.remove((Key) cancelled);
            selected.remove(cancelled);
            deregister((Key) cancelled);
        }
        cancelledKeys().clear();
        int count = 0;
        int first = keys.size() < 2 ? 0 : ThreadLocalRandom.current().nextInt(keys.size());
        for (int i = 0; i < keys.size(); i++) {
            Key key = keys.get((first + i) % keys.size());
            key.ready = key.endpoint.readyOperations() & key.wanted;
            if (key.ready != 0) {
                selected.add(key);
                count++;
            }
        }
        return count;
    }

    @Override
    public Selector wakeup() {
        woken = true;
        signal.fire();
        return this;
    }

    @Override
    protected void implCloseSelector() {
        keys.forEach(this::deregister);
        keys.clear();
        signal.fire();
    }
}
