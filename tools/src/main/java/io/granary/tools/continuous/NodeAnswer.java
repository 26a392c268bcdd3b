package io.granary.tools.continuous;

import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.continuous.Journal.Succession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The slots of a node and the end of its replication log at one moment.
 *
 * @param serves whether the node is a primary that serves its clients. Otherwise it may lack data: after a restart, it claims its slots
 *     while it loads its files, and while a replica may have more data
 * @param self the node as it sees itself
 * @param slots the slots that the node owned before and after it has told the offset; empty for a replica
 * @param known all nodes that the node knows
 * @param id the replication ID of its log
 * @param successions the logs of former primaries that its log continues, latest first
 */
record NodeAnswer(
        Address address, boolean primary, boolean serves, NodeEntry self, SlotSet slots, List<NodeEntry> known, String id, long offset,
        List<Succession> successions) {

    /** A node that serves has all its data, so the offset comes after the state. */
    private static final List<Object[]> QUESTIONS = List.of(new Object[] {"CLUSTER", "INFO"}, new Object[] {"INFO", "persistence"},
            new Object[] {"CLUSTER", "NODES"}, new Object[] {"INFO", "replication"}, new Object[] {"CLUSTER", "NODES"});

    static NodeAnswer ask(Address address, Connection connection) throws IOException {
        List<Frame> replies = connection.callAll(QUESTIONS);
        for (Frame reply : replies) {
            ErrorReply.check(reply);
        }
        boolean ready = InfoText.parse(replies.get(0).text()).text("cluster_state").equals("ok")
                && InfoText.parse(replies.get(1).text()).text("loading").equals("0");
        NodeEntry before = myself(NodeEntry.parseAll(replies.get(2).text()));
        List<NodeEntry> known = NodeEntry.parseAll(replies.getLast().text());
        NodeEntry after = myself(known);
        InfoText info = InfoText.parse(replies.get(3).text());
        boolean primary = before.isPrimary() && after.isPrimary() && info.text("role").equals("master");
        SlotSet slots = primary ? SlotSet.of(before.slots()).and(SlotSet.of(after.slots())) : SlotSet.EMPTY;
        return new NodeAnswer(address, primary, primary && ready, after, slots, known, info.text("master_replid"),
                info.number("master_repl_offset"), successions(info));
    }

    String nodeId() {
        return self.id();
    }

    long configEpoch() {
        return self.configEpoch();
    }

    private static List<Succession> successions(InfoText info) {
        String id = info.text("master_replid");
        List<Succession> successions = new ArrayList<>();
        long previousEnd = info.number("second_repl_offset");
        if (previousEnd > 0) {
            successions.add(new Succession(id, info.text("master_replid2"), previousEnd - 1));
        }
        // Redis and Valkey do not have the field
        String all = info.text("older_replids");
        for (String older : all.isEmpty() ? new String[0] : all.split(",")) {
            int colon = older.indexOf(':');
            successions.add(new Succession(id, older.substring(0, colon), Long.parseLong(older.substring(colon + 1)) - 1));
        }
        return List.copyOf(successions);
    }

    /** The log of a former primary that this node's log continues; null if it does not. */
    @Nullable Succession successionOf(String formerId) {
        return successions.stream().filter(each -> each.previousId().equals(formerId)).findFirst().orElse(null);
    }

    /**
     * Whether this node is a primary with its latest slots. The nodes do not answer at exactly the same time. So during a failover, the
     * former primary may still call itself one when its successor already continues its log.
     */
    boolean isPresentPrimary(List<NodeAnswer> answers) {
        return primary && answers.stream().noneMatch(other -> other.primary && other.successionOf(id) != null
                && !other.slots.isEmpty() && (slots.isEmpty() || slots.intersects(other.slots)));
    }

    private static NodeEntry myself(List<NodeEntry> nodes) throws IOException {
        return nodes.stream().filter(NodeEntry::myself).findFirst()
                .orElseThrow(() -> new IOException("the node does not know itself"));
    }
}
