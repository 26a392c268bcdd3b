package io.granary.gossip.simulation;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.nodesfile.NodesFile;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** A loss of power right after a vote, a request for votes, a pledge or a confirmation leaves the epoch that the message is about. */
final class AnswersAreStored implements Invariant {

    private record Question(SimulatedNode receiver, long link, boolean sure) {}

    private record Claim(SimulatedNode voter, NodeId primary, long epoch) {}

    private final Map<Question, BusHeader> lastPings = new HashMap<>();
    /** Reading the file for each pledge would take most of the time of a play. */
    private final Set<Claim> checked = new HashSet<>();

    @Override
    public void gets(SimulatedNode node, Input input) {
        if (input instanceof Input.Received(long link, BusMessage ping) && ping.type() == MessageType.PING) {
            BusHeader.Stamp stamp = ping.header().stamp();
            if (stamp != null) {
                lastPings.put(new Question(node, link, stamp.confirmation()), ping.header());
            }
        }
    }

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (!(output instanceof Output.Send(long link, BusMessage message))) {
            return;
        }
        long epoch = message.header().currentEpoch();
        BusHeader.Stamp stamp = message.header().requireStamp();
        if (message instanceof BusMessage.FailoverAuthAck) {
            require(node, "a vote", file -> file.lastVoteEpoch() >= epoch);
        } else if (message instanceof BusMessage.FailoverAuthRequest) {
            require(node, "a request for votes", file -> file.currentEpoch() >= epoch);
        } else if ((stamp.replyTo() != 0 && stamp.pledgeMs() > 0) || stamp.confirmation()) {
            BusHeader ping = lastPings.get(new Question(node, link, stamp.confirmation()));
            if (ping != null && ping.requireStamp().sequence() == stamp.replyTo()
                    && checked.add(new Claim(node, ping.sender(), ping.configEpoch()))) {
                require(node, stamp.confirmation() ? "a confirmation" : "a pledge", file -> file.nodes().stream()
                        .anyMatch(entry -> entry.id().equals(ping.sender()) && entry.configEpoch() >= ping.configEpoch()));
            }
        }
    }

    private static void require(SimulatedNode node, String message, Predicate<NodesFile> stored) {
        if (node.disk().content() == null || !stored.test(node.disk().file())) {
            Invariant.violated("%s sends %s before its epoch is on disk", node, message);
        }
    }
}
