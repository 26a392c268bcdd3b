package io.granary.gossip.machine;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.Fixtures;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.PingExtension;
import io.granary.gossip.nodesfile.NodesFile;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A machine under test and its simulated peers. The test sets every field of their messages. */
public final class Peer {

    /** The machine under test with its latest outputs. */
    public static final class Subject {
        public final Gossip gossip;
        public final List<Output> outputs = new ArrayList<>();
        public ClusterView view;
        public long nowMs = 1_700_000_000_000L;
        public boolean savesAtOnce = true;
        private long lastInbound;

        Subject(Gossip gossip) {
            this.gossip = gossip;
            give(new Input.Started());
        }

        public static Subject fresh() {
            return new Subject(Gossip.fresh(
                    new NodeId("5".repeat(40)), Fixtures.onPort(7000, 1000), new Random(5)));
        }

        public static Subject restored(NodesFile file, String warning) {
            return new Subject(Gossip.restored(
                    new NodesFile.Loaded(file, warning, Set.of()),
                    Fixtures.onPort(7000, 1000),
                    new Random(5)));
        }

        public List<Output> give(Input input) {
            List<Output> given = gossip.handle(nowMs, input);
            outputs.addAll(given);
            for (Output output : given) {
                view = output instanceof Output.Publish publish ? publish.view() : view;
            }
            for (Output output : given) {
                if (output instanceof Output.Save save && savesAtOnce) {
                    give(new Input.Saved(save.generation()));
                }
            }
            return given;
        }

        /** The last save since the outputs were cleared. */
        public Output.Save lastSave() {
            return outputs.stream().filter(Output.Save.class::isInstance).map(Output.Save.class::cast)
                    .reduce((_, later) -> later).orElseThrow();
        }

        public String ask(OperatorRequest request) {
            outputs.clear();
            give(new Input.Asked(1, request));
            for (Output output : outputs) {
                if (output instanceof Output.Answer answer) {
                    return answer.error() == null ? answer.text() : answer.error();
                }
            }
            return null;
        }

        /** The messages of this type that were sent since the outputs were cleared. */
        public <T extends BusMessage> List<T> sent(Class<T> type) {
            return outputs.stream()
                    .filter(Output.Send.class::isInstance)
                    .map(output -> ((Output.Send) output).message())
                    .filter(type::isInstance)
                    .map(type::cast)
                    .toList();
        }

        public void pass(long ms) {
            for (long passed = 0; passed < ms; passed += 100) {
                nowMs += 100;
                give(new Input.Tick());
            }
        }

        private long accept(String from) {
            lastInbound--;
            give(new Input.Accepted(lastInbound, from, "10.0.0.5"));
            return lastInbound;
        }
    }

    final Subject subject;
    public final NodeId id;
    private final String ip;
    public int busPort;
    public long currentEpoch;
    public long configEpoch;
    public long offset;
    public SlotSet slots = SlotSet.EMPTY;
    public NodeId primary;
    public int messageFlags;

    /** Whether it is Valkey 8 or newer. */
    public boolean readsShortHeaders;

    public BusHeader.Stamp stamp;
    public long link;
    public long ourLink;

    /** A peer that the subject has met by CLUSTER MEET. The handshake is complete. */
    public Peer(Subject subject, char digit) {
        this(subject, new NodeId(String.valueOf(digit).repeat(40)), 7000 + digit);
    }

    /** As before, for tests that need more peers than there are digits. */
    public Peer(Subject subject, int number) {
        this(subject, new NodeId("%040x".formatted(number)), 8000 + number);
    }

    private Peer(Subject subject, NodeId id, int port) {
        this.subject = subject;
        this.id = id;
        this.ip = "10.0.0.9";
        this.busPort = port + 10000;
        this.messageFlags = subject.view.voters().list().isNamed() ? BusHeader.COUNTS_NAMED_VOTERS : 0;
        subject.outputs.clear();
        subject.give(new Input.Asked(99, new OperatorRequest.Meet(ip, port, busPort)));
        for (Output output : List.copyOf(subject.outputs)) {
            if (output instanceof Output.Connect connect && connect.busPort() == busPort) {
                ourLink = connect.link();
            }
        }
        subject.give(new Input.LinkUp(ourLink, "10.0.0.5"));
        say(ourLink, MessageType.PONG);
        link = subject.accept(ip);
    }

    /** A peer that is already in the subject's nodes file, at the address that it has there, or else a stranger. */
    public Peer(Subject subject, NodeId id) {
        this.subject = subject;
        this.id = id;
        NodeView known = subject.view.node(id);
        this.ip = known == null ? "10.0.0.9" : known.ip();
        this.busPort = known == null ? 1 : known.busPort();
        this.link = subject.accept(ip);
    }

    /** The peer restarts, perhaps as another program. */
    public void startAgain() {
        link = subject.accept(ip);
    }

    public BusHeader header() {
        return new BusHeader(
                id, currentEpoch, configEpoch, offset, slots, primary, "", busPort - 10000, 0, busPort,
                (primary == null ? 1 : 2) | (readsShortHeaders ? BusHeader.READS_SHORT_HEADERS : 0), true, messageFlags, stamp);
    }

    /** Sends a ping on the peer's own connection. */
    public void ping(GossipEntry... gossip) {
        heartbeat(link, MessageType.PING, List.of(gossip), List.of());
    }

    /** Answers with a PONG on the subject's connection. */
    public void pong() {
        say(ourLink, MessageType.PONG);
    }

    void say(long over, MessageType type) {
        heartbeat(over, type, List.of(), List.of());
    }

    public void heartbeat(long over, MessageType type, List<GossipEntry> gossip, List<PingExtension> extensions) {
        send(over, new BusMessage.Heartbeat(type, header(), gossip, extensions));
    }

    public void send(long over, BusMessage message) {
        subject.give(new Input.Received(over, message));
    }

    public void reconnect() {
        link = subject.accept(ip);
    }

    public NodeView seen() {
        return subject.view.node(id);
    }
}
