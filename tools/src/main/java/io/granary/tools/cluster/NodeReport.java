package io.granary.tools.cluster;

import io.granary.gossip.ReplicaPriority;
import io.granary.node.formation.Location;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.tls.TlsClient;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Identity;
import io.granary.tools.client.WrongNodeException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The report of one node about itself, or the reason why it could not be queried.
 *
 * @param address the address at which the node was queried. If the node has answered, connections to it expect this node
 * @param contact whether the node has answered. If not, all following values are unknown
 * @param self the node's entry about itself; for a node that could not be queried, the entry of another node about it. Null if
 *     there is neither: see {@link #hasEntry}
 * @param known the node's entries about all nodes
 * @param cluster the reply to CLUSTER INFO
 * @param info the reply to INFO
 * @param keys the number of keys of the node, or -1
 * @param told the reply to PROBLEMS; null if the node has not given one. After a failure, an error in its place counts as an empty list,
 *     because it shows that the node runs
 * @param voters the named voters; null if the node knows none
 */
public record NodeReport(
        Address address, Contact contact, @Nullable NodeEntry self, List<NodeEntry> known, InfoText cluster,
        InfoText info, long keys, @Nullable List<NodeProblem> told, @Nullable VoterReport voters) {

    private static final InfoText NOTHING = InfoText.parse("");
    private static final int QUESTIONS = 3;
    private static final int START_SECONDS = 3;

    /** The report of a node that knows no named voters. */
    public NodeReport(
            Address address, Contact contact, @Nullable NodeEntry self, List<NodeEntry> known, InfoText cluster,
            InfoText info, long keys, @Nullable List<NodeProblem> told) {
        this(address, contact, self, known, cluster, info, keys, told, null);
    }

    /** The number of commands that the node has run for this report. */
    public int commands(Access access) {
        return QUESTIONS + (told == null ? 0 : 1) + (voters == null ? 0 : 1) + (access.password() == null ? 0 : 1);
    }

    /** This report under the address that the node announces, if the node was reached by a name of that address. */
    NodeReport atAnnouncedAddress() {
        Address resolved = reachable() && known.size() > 1 ? address.resolved() : address;
        return hasEntry() && resolved.equals(self().address())
                ? new NodeReport(resolved, contact, self, known, cluster, info, keys, told, voters) : this;
    }

    /** Asks one node of a cluster. */
    public static NodeReport of(Address address, Access access) {
        return of(address, access, true);
    }

    /**
     * Asks the node at {@code address}. No question reads keys, because a read may wait for a lease, a quorum or a script.
     *
     * @param member whether to ask it about its cluster
     */
    static NodeReport of(Address address, Access access, boolean member) {
        List<NodeProblem> told = null;
        boolean answered = false;
        InfoText info = NOTHING;
        // The replies identify the node. A separate question would wait for a pause, or fail during a load.
        try (Connection connection = Connection.open(address.anyNode(), access)) {
            told = askProblems(connection);
            answered = true;
            if (holdsAllCommands(told)) {
                throw new PausedException();
            }
            info = InfoText.parse(connection.text("INFO"));
            List<NodeEntry> known = member ? NodeEntry.parseAll(connection.text("CLUSTER", "NODES")) : List.of();
            expectHostnames(known, access.tls());
            NodeEntry self = !member ? null : known.stream().filter(NodeEntry::myself).findFirst()
                    .orElseThrow(() -> new IOException("the node does not know itself"));
            Identity identity = self == null ? new Identity.RunId(info.text("run_id")) : new Identity.NodeId(self.id());
            if (address.expected() != null && !address.expected().equals(identity)) {
                return unanswered(address, Contact.after(new WrongNodeException(address.expected()), access), null, null);
            }
            InfoText cluster = InfoText.parse(member ? connection.text("CLUSTER", "INFO") : "cluster_state:ok");
            VoterReport voters = cluster.number("cluster_voters") < 0 ? null : VoterReport.parse(connection.call("CLUSTER", "VOTERS"));
            return new NodeReport(
                    address.expecting(identity), new Contact.Answered(), self, known, cluster, info, Databases.keys(info), told, voters);
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            return unanswered(address, contact(Contact.after(e, access), answered, info), null,
                    answered && told == null ? List.of() : told);
        }
    }

    private static void expectHostnames(List<NodeEntry> known, @Nullable TlsClient tls) {
        for (NodeEntry each : known) {
            if (tls != null && each.address() != null && !each.hostname().isEmpty()) {
                tls.expect(each.address().host(), each.address().port(), each.hostname());
            }
        }
    }

    private static NodeReport unanswered(Address address, Contact contact, @Nullable NodeEntry entry, @Nullable List<NodeProblem> told) {
        return new NodeReport(address, contact, entry, List.of(), NOTHING, NOTHING, -1, told);
    }

    /** Adds to the failure of a question what the earlier questions have shown. */
    private static Contact contact(Contact last, boolean answered, InfoText info) {
        // Redis answers only few commands until its data are loaded
        if (info.number("loading") == 1) {
            String percent = info.text("loading_loaded_perc");
            return new Contact.Loading("loading, " + percent + " %, about " + info.text("loading_eta_seconds") + " s left",
                    info.number("loading_loaded_bytes"));
        }
        return answered && last instanceof Contact.Down ? new Contact.Busy(ProblemCode.LOOP_STALLED, last.reason()) : last;
    }

    /** Returns null if the node does not have the command, or denies it to the user. */
    private static @Nullable List<NodeProblem> askProblems(Connection connection) throws IOException {
        try {
            return NodeProblem.parseAll(connection.call("PROBLEMS"));
        } catch (ErrorReply refusal) {
            if (refusal.says(ErrorText.TOO_MANY_CLIENTS)) {
                throw refusal;
            }
            return null;
        }
    }

    /** Whether any further question would wait for the end of a pause. */
    public static boolean holdsAllCommands(@Nullable List<NodeProblem> told) {
        return told != null && told.stream().anyMatch(problem -> problem.is(ProblemCode.PAUSED) && problem.number("all-commands", 0) == 1);
    }

    /**
     * The report of a node that does not answer, but that another node knows.
     *
     * @param there the report from its address: null, or the report of another node that has the address now
     */
    static NodeReport silent(NodeEntry entry, @Nullable NodeReport there) {
        return there == null || there.reachable()
                ? unanswered(Address.unknown(entry.id()), new Contact.Down("its address is not known"), entry, null)
                : unanswered(there.address, there.contact, entry, there.told);
    }

    /** This report of a silent node, which is known to run. */
    NodeReport asBusy() {
        return unanswered(address, new Contact.Busy(ProblemCode.LOOP_STALLED, contact.reason()), self, told);
    }

    /** What is wrong with the node: what it says itself, or else what its other replies reveal. */
    public List<NodeProblem> problems() {
        if (!reachable()) {
            boolean explained = told != null && told.stream().anyMatch(each -> each.effect() == Effect.NO_SERVICE)
                    || holdsAllCommands(told);
            return !answersLater() ? List.of() : explained ? Objects.requireNonNull(told) : List.of(Guesses.aboutBusy(this));
        }
        List<NodeProblem> problems = told == null ? Guesses.about(this) : told;
        // the state may also have changed between two questions
        boolean explained = ok() || problems.stream().anyMatch(each -> each.isOneOf(NodeFindings.OF_CLUSTER_STATE));
        return explained ? problems : Stream.concat(Stream.of(Guesses.stateFail(this)), problems.stream()).toList();
    }

    /** Whether there is an entry for the node. If it could not be queried, other nodes may not know it either. */
    public boolean hasEntry() {
        return self != null;
    }

    /** The node's entry. The caller must know that there is one. */
    @Override
    public NodeEntry self() {
        return Objects.requireNonNull(self);
    }

    /** The node ID; empty if unknown. */
    public String id() {
        return self == null ? "" : self.id();
    }

    /** Whether the node is a primary, with or without slots. If the node could not be queried, the entry of another node decides. */
    public boolean isPrimary() {
        return self != null && self.isPrimary();
    }

    /** Whether the node is a replica of this primary. If the node could not be queried, the entry of another node decides. */
    boolean follows(NodeReport primary) {
        return self != null && self.primaryId().equals(primary.id());
    }

    /** Whether the node says that it takes no data. To clients and other tools, it is a primary without slots. */
    public boolean isWitness() {
        return info.number("cluster_witness") == 1;
    }

    /** The role for people. The caller must know that the node has an entry. */
    public String role() {
        return isWitness() ? "witness" : self().role();
    }

    /** Whether the node belongs to no cluster: it knows no other node and owns no slots, as after CLUSTER RESET. */
    public boolean isOutsider() {
        return reachable() && known.size() == 1 && self().slots().isEmpty();
    }

    /** The slots that the node says it owns. */
    public SlotSet slots() {
        return self == null ? SlotSet.EMPTY : SlotSet.of(self.slots());
    }

    /** The availability zone of the node; empty if it has none or could not be asked. */
    public String zone() {
        return info.text("availability_zone");
    }

    /** The node's {@code maxmemory}; 0 if it has no limit, or could not be asked. */
    public long maxMemory() {
        return Math.max(0, info.number("maxmemory"));
    }

    /** The bytes that count towards {@link #maxMemory}. Unlike Redis, Granary does not count the backlog. */
    public long limitedBytes() {
        return MemoryLimit.usedBytes(info);
    }

    /** The zone and the machine of the node. The tool may have reached a node on its own machine by the loopback address. */
    public Location location() {
        Address own = self == null ? null : self.address();
        String host = isLoopback(address) && own != null && !own.host().isEmpty() && !isLoopback(own) ? own.host() : address.host();
        return Location.of(zone(), info.text("machine_name"), host);
    }

    private static boolean isLoopback(Address address) {
        return address.host().startsWith("127.") || List.of("localhost", "::1", "0:0:0:0:0:0:0:1").contains(address.host());
    }

    /** The {@code replica-priority} of a replica. */
    public int priority() {
        long priority = info.number("slave_priority");
        return priority < 0 ? ReplicaPriority.DEFAULT : (int) priority;
    }

    /** How much of the replication log the node has; -1 if it could not be asked. */
    public long offset() {
        return info.number(isPrimary() ? "master_repl_offset" : "slave_repl_offset");
    }

    /** Whether the node runs Granary, and not Redis or Valkey. */
    public boolean isGranary() {
        return !info.text("granary_version").isEmpty();
    }

    /** Whether the node runs release 0.7, which shares a cluster with this version during an upgrade. */
    public boolean runsPreviousRelease() {
        return info.text("granary_version").startsWith("0.7.");
    }

    /** Whether the node can prove a password on the bus, and requires that of new nodes. */
    boolean authenticatesBus() {
        return isGranary() && !runsPreviousRelease();
    }

    /** {@code granary 0.7.0}, {@code redis 7.4.1}, {@code valkey 8.0.1}; empty if the node could not be asked. */
    public String version() {
        return info.version();
    }

    /** As {@link #version}, with the commit of a node of Granary. */
    public String build() {
        return info.build();
    }

    public boolean reachable() {
        return contact instanceof Contact.Answered;
    }

    /** Fails with the {@link #problem} of a node that has not told its state. */
    public void requireReachable() throws IOException {
        if (!reachable()) {
            throw new IOException("node " + address + ": " + problem());
        }
    }

    /** Why the node has not told its state, as a text for people; null if it has. */
    public @Nullable String problem() {
        return reachable() ? null : contact.reason();
    }

    /** Whether a process answers at this address, although it may refuse the query or be busy. */
    public boolean runs() {
        return !(contact instanceof Contact.Down);
    }

    /** Whether the node runs, and will tell its state later. */
    public boolean answersLater() {
        return loads() || contact instanceof Contact.Busy;
    }

    /** Whether the process is so new that other nodes may not have connected to it yet. */
    boolean hasJustStarted() {
        long seconds = info.number("uptime_in_seconds");
        return seconds >= 0 && seconds < START_SECONDS;
    }

    /** Whether the node tells its state only when it has loaded its data. */
    public boolean loads() {
        return contact instanceof Contact.Loading;
    }

    /** Whether the node runs, but does not tell its state to the user of this tool. It may serve other users. */
    public boolean locksOut() {
        return contact instanceof Contact.LockedOut;
    }

    /** Whether the node has replied with an error that will not pass: it needs another password, or is in no cluster. */
    public boolean refused() {
        return contact instanceof Contact.Refused || contact instanceof Contact.LockedOut out && out.lock() != Contact.Lock.CERTIFICATE;
    }

    /** Whether the node is a server without a cluster. */
    public boolean isServer() {
        return ServerReport.isFrom(info);
    }

    /**
     * {@code ok} or {@code fail} as the node itself sees the cluster, {@code refuses} or {@code busy} if it runs and does not tell, else
     * {@code down}. A server without a cluster is {@code ok} if it answers.
     */
    public String state() {
        if (!reachable()) {
            return !runs() ? "down" : answersLater() ? "busy" : "refuses";
        }
        return isServer() ? "ok" : cluster.text("cluster_state");
    }

    /** Whether the node is a primary, or a replica with a link to its primary. */
    public boolean inStep() {
        return self().isPrimary() || info.text("master_link_status").equals("up");
    }

    public boolean ok() {
        return reachable() && (isServer() || cluster.text("cluster_state").equals("ok"));
    }

    /** Uses only a part of the report, because hashing all of it would be slow. The addresses already differ between nodes. */
    @Override
    public int hashCode() {
        return address.hashCode();
    }

    /** Names the node. The default text of the record would fill pages. */
    @Override
    public String toString() {
        return address + (id().isEmpty() ? "" : " (" + id() + ")");
    }
}
