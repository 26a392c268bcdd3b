package io.granary.gossip.voters;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.PingExtension;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.gossip.VoterMessage.Kind;
import io.granary.gossip.failover.FailoverSafety;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.failover.Votes;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Link;
import io.granary.gossip.state.Messages;
import io.granary.gossip.state.Node;
import io.granary.gossip.state.RemoteGrants;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Takes this node from one version of the list of voters to the next. A {@link VoterChoice} ends a version with one list, and a {@link
 * Transition} ends a version with two. A node also adopts each later version that it hears, before it reads the rest of the message.
 */
public final class VoterChange {

    /** A forced version is ahead of all that the lost voters may have reached. A random part keeps two forced lists apart. */
    private static final int FORCED_LEAP = 1_000_000;

    private final ClusterState state;
    private final Messages messages;
    private final Votes votes;
    private final UnresolvedElections unresolved;
    private final RemoteGrants grants;
    private final Runnable dropAnswers;
    private final VoterOrders orders;
    private final Set<Node> warnedOf = Collections.newSetFromMap(new WeakHashMap<>());

    private VoterChoice choice;
    private @Nullable Transition transition;
    /** Since when this node waits for the next version; -1 if it does not. */
    private long sinceMs = -1;

    /** @param dropAnswers makes the other parts forget the answers of the former version */
    public VoterChange(ClusterState state, Messages messages, FailoverSafety safety, RemoteGrants grants, Runnable dropAnswers) {
        this.state = state;
        this.messages = messages;
        this.votes = safety.votes();
        this.unresolved = safety.unresolved();
        this.grants = grants;
        this.dropAnswers = dropAnswers;
        orders = new VoterOrders(state);
        choice = new VoterChoice(state, messages, votes, StoredVoters.NONE);
    }

    public void restore(StoredVoters stored) {
        enter(stored.list(), stored);
        state.nodes().forEach(node -> node.witness = stored.witnesses().contains(node.id));
    }

    public StoredVoters stored() {
        return new StoredVoters(state.voters.list(), choice.promised(), choice.accepted(),
                state.nodes().stream().filter(node -> node.witness && state.voters.names(node)).map(node -> node.id).toList());
    }

    private void enter(VoterList list, StoredVoters promises) {
        state.voters.list(list);
        choice = new VoterChoice(state, messages, votes, promises);
        transition = list.isChanging() ? new Transition(state, messages, votes, grants) : null;
        sinceMs = -1;
    }

    private void adopt(VoterList list) {
        enter(list, StoredVoters.NONE);
        state.notice((list.isChanging() ? "The voters change to " : "The voters are ")
                + (list.target().isEmpty() ? "the masters with slots" : list.target()) + " (version " + list.version() + ")");
        state.changedDurably();
        dropAnswers.run();
        for (Node voter : state.voters.all()) {
            Link link = voter.openLink();
            if (link != null && state.myself.ownsSlots()) {
                messages.inquire(link, false);
            }
        }
    }

    private void announce(VoterList list) {
        adopt(list);
        messages.tellGranaryNodes();
    }

    /** This node has left its cluster. */
    public void reset() {
        orders.refuseAll("This node was reset");
        enter(VoterList.FIRST, StoredVoters.NONE);
        dropAnswers.run();
    }

    public void asked(long number, OperatorRequest.SetVoters request) {
        List<NodeId> voters = orders.admit(number, request, isOverdue());
        VoterList list = state.voters.list();
        if (voters != null && request.force() && !(list.forced() && list.target().equals(voters))) {
            state.warning("CLUSTER VOTERS FORCE gives up all that only the silent nodes know. They must not start again with their files");
            announce(new VoterList(list.version() + FORCED_LEAP + state.random.nextInt(FORCED_LEAP), list.voters(), voters, true));
        }
    }

    /** Whether new members have to wait for the next version: see {@link VoterChoice}. */
    public boolean fixesMembers() {
        return choice.fixesMembers();
    }

    /** Whether a member has another list in this version. A node that has joined two clusters makes their nodes known to each other. */
    public boolean isOfAnotherCluster(Node sender, BusMessage message) {
        VoterList own = state.voters.list();
        boolean other = message instanceof BusMessage.Heartbeat heartbeat && heartbeat.voters().version() == own.version()
                && !heartbeat.voters().equals(own);
        if (other && warnedOf.add(sender)) {
            state.warning("Node " + sender + " is ignored, because it has other voters in the same version. If it belongs to another"
                    + " cluster, remove it with CLUSTER FORGET");
        }
        return other;
    }

    /** To be called first for each message of a member. {@code news}: it is the newest one of its sender. */
    public void heard(Link link, Node sender, BusMessage message, boolean news) {
        sender.countsNamedVoters = message.header().has(BusHeader.COUNTS_NAMED_VOTERS);
        if (news && sender.witness != message.header().has(BusHeader.WITNESS)) {
            sender.witness = !sender.witness;
            state.learned(true);
        }
        if (message instanceof BusMessage.Heartbeat heartbeat && !isForStranger(heartbeat)) {
            VoterList told = heartbeat.voters();
            link.votersVersion = Math.max(link.votersVersion, told.version());
            if (told.version() > state.voters.list().version()) {
                adopt(told);
            }
        }
    }

    private static boolean isForStranger(BusMessage.Heartbeat heartbeat) {
        VoterMessage message = heartbeat.extension(VoterMessage.class);
        return message != null && message.kind() == Kind.STRANGER;
    }

    /** To be called for each heartbeat of a member, when this node has taken over all else in it. */
    public void told(Link link, Node sender, BusMessage.Heartbeat heartbeat) {
        VoterMessage message = heartbeat.extension(VoterMessage.class);
        if (message == null || isForStranger(heartbeat)) {
            return;
        }
        if (heartbeat.voters().version() < state.voters.list().version()) {
            messages.pong(link);
        } else if (transition == null) {
            choice.told(link, sender, message);
        } else if (message.kind() == Kind.LEARN) {
            transition.teach(link,
                    Objects.requireNonNullElse(heartbeat.extension(PingExtension.KnownClaims.class), PingExtension.KnownClaims.NONE));
        } else if (message.kind() == Kind.TAUGHT) {
            unresolved.learn(heartbeat);
            transition.taughtBy(sender);
        } else if (message.kind() == Kind.READY) {
            transition.ready(sender);
        }
    }

    /** To be called after every input, before answers are counted. */
    public void step() {
        List<NodeId> chosen = transition == null ? choice.step(orders.wanted()) : null;
        if (chosen != null) {
            announce(state.voters.list().changingTo(chosen));
        }
        if (transition != null && transition.step()) {
            announce(state.voters.list().completed());
        }
        sinceMs = transition == null && choice.accepted() == null ? -1 : sinceMs < 0 ? state.nowMs : sinceMs;
        orders.step(this::awaited);
    }

    private List<NodeId> awaited() {
        return transition == null ? choice.missing() : transition.awaited().stream().map(node -> node.id).toList();
    }

    /** The nodes for which a change waits that should have ended by now. */
    public List<NodeId> overdue() {
        return isOverdue() ? awaited() : List.of();
    }

    private boolean isOverdue() {
        return sinceMs >= 0 && state.nowMs - sinceMs > VoterOrders.TIMEOUT_MS;
    }
}
