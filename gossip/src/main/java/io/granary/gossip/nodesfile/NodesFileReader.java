package io.granary.gossip.nodesfile;

import io.granary.gossip.HostPort;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.StoredRecords;
import io.granary.gossip.StoredVoters;
import io.granary.gossip.wire.Names;
import io.granary.gossip.wire.RecordsText;
import io.granary.gossip.wire.VotersText;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Parses a nodes file, or reports where it is corrupt. It never uses a part of a corrupt file, not even the first lines. */
final class NodesFileReader {

    private static final int COLUMNS_BEFORE_SLOTS = 8;

    /** The byte-order mark of UTF-8. The file is read with one character per byte. */
    private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    private final List<NodesFile.Entry> nodes = new ArrayList<>();
    private final Map<Integer, NodeId> migrating = new HashMap<>();
    private final Map<Integer, NodeId> importing = new HashMap<>();
    private final Map<NodeId, Long> contested = new HashMap<>();
    private final List<NodesFile.OpenHandOver> handOvers = new ArrayList<>();
    private final List<SlotGrant> grants = new ArrayList<>();
    private final Map<NodeId, SlotSet> arrivals = new HashMap<>();
    private final Set<NodeId> ids = new HashSet<>();

    /** The names of unknown fields, which newer versions of Redis and Valkey may have written. */
    private final Set<String> skipped = new TreeSet<>();
    private final NodeId[] owners = new NodeId[Slot.COUNT];
    private SlotSet abandoned = SlotSet.EMPTY;
    private boolean newcomer;
    private StoredVoters voters = StoredVoters.NONE;
    private @Nullable StoredRecords records;
    private boolean myselfSeen;
    private boolean varsSeen;
    private long currentEpoch;
    private long lastVoteEpoch;

    private NodesFileReader() {}

    /** The reason why the file is corrupt, with the line number. */
    static final class Corrupt extends Exception {
        private static final long serialVersionUID = 1;

        Corrupt(String reason) {
            super(reason, null, false, false);
        }
    }

    /** @param warning why this is not the current file, or null */
    static NodesFile.Loaded read(byte[] content, @Nullable String warning) throws Corrupt {
        NodesFileReader reader = new NodesFileReader();
        NodesFile file = reader.file(normalize(new String(content, StandardCharsets.ISO_8859_1)));
        return new NodesFile.Loaded(file, warning, reader.skipped);
    }

    /** Removes what text editors add: a byte-order mark, and carriage returns before or instead of line feeds. */
    private static String normalize(String text) {
        return (text.startsWith(BYTE_ORDER_MARK) ? text.substring(BYTE_ORDER_MARK.length()) : text).replace("\r\n", "\n")
                .replace('\r', '\n');
    }

    private NodesFile file(String text) throws Corrupt {
        int number = 0;
        int start = 0;
        while (start < text.length()) {
            int end = text.indexOf('\n', start);
            boolean ended = end >= 0;
            String line = text.substring(start, ended ? end : text.length());
            number++;
            try {
                line(line, ended, text.substring(0, start));
            } catch (Corrupt corrupt) {
                throw new Corrupt("line " + number + ": " + corrupt.getMessage());
            }
            start = ended ? end + 1 : text.length();
        }
        if (!varsSeen) {
            throw new Corrupt("incomplete: its last line, the one with the epochs, is missing");
        }
        if (!myselfSeen) {
            throw new Corrupt("no node is marked as myself");
        }
        for (NodesFile.Entry node : nodes) {
            currentEpoch = Math.max(currentEpoch, node.configEpoch());
        }
        return new NodesFile(nodes, migrating, importing, currentEpoch, lastVoteEpoch, contested, handOvers, abandoned,
                grants, arrivals, newcomer, voters, records);
    }

    private void line(String line, boolean ended, String before) throws Corrupt {
        if (line.isBlank()) {
            return;
        }
        if (varsSeen) {
            throw new Corrupt("something follows the line with the epochs");
        }
        if (line.startsWith("vars ")) {
            vars(line, ended, before);
        } else if (ended) {
            node(line.split(" "));
        } else {
            throw new Corrupt("cut off");
        }
    }

    private void vars(String line, boolean ended, String before) throws Corrupt {
        int checksumAt = line.indexOf(NodesFileText.CHECKSUM);
        if (checksumAt < 0 && !ended) {
            throw new Corrupt("cut off, because it has no line end; if an editor has removed it, add it again");
        }
        String values = checksumAt < 0 ? line : line.substring(0, checksumAt);
        if (checksumAt >= 0) {
            int end = checksumAt + NodesFileText.CHECKSUM.length();
            if (!line.substring(end).equals(NodesFileText.checksum(before + line.substring(0, end)))) {
                throw new Corrupt("the checksum does not match");
            }
        }
        String[] words = values.split(" ");
        if (words.length < 5 || words.length % 2 == 0 || !words[1].equals("currentEpoch")
                || !words[3].equals("lastVoteEpoch")) {
            throw new Corrupt("not the line with the epochs");
        }
        currentEpoch = number(words[2], Long.MAX_VALUE);
        lastVoteEpoch = number(words[4], Long.MAX_VALUE);
        for (int i = 5; i < words.length; i += 2) {
            switch (words[i]) {
                case "contested" -> contested(words[i + 1]);
                case "handovers" -> handOvers(words[i + 1]);
                case "abandoned" -> abandoned = slots(words[i + 1]);
                case "grants" -> grants(words[i + 1]);
                case "arrivals" -> arrivals(words[i + 1]);
                case "newcomer" -> newcomer(words[i + 1]);
                case "voters" -> voters(words[i + 1]);
                default -> skipped.add(words[i]);
            }
        }
        if (checksumAt >= 0 && !skipped.isEmpty()) {
            // Only Granary writes a checksum. A newer version may depend on this unknown field, so it must not be skipped.
            throw new Corrupt("unknown field '" + skipped.iterator().next() + "'; a newer version may have written it");
        }
        varsSeen = true;
    }

    private void newcomer(String value) throws Corrupt {
        newcomer = value.equals("yes");
        if (value.startsWith(NodesFileText.SKIPPED_VOTERS)) {
            voters(value.substring(NodesFileText.SKIPPED_VOTERS.length()));
        }
        try {
            if (value.startsWith(NodesFileText.SKIPPED_RECORDS)) {
                records = RecordsText.stored(value.substring(NodesFileText.SKIPPED_RECORDS.length()));
            } else if (records != null && value.startsWith(NodesFileText.SKIPPED_EXCLUSIONS)) {
                records = RecordsText.withExclusions(records, value.substring(NodesFileText.SKIPPED_EXCLUSIONS.length()));
            }
        } catch (IllegalArgumentException _) {
            throw new Corrupt("in-sync sets '" + value + "'");
        }
    }

    private void voters(String text) throws Corrupt {
        try {
            voters = VotersText.stored(text);
        } catch (IllegalArgumentException _) {
            throw new Corrupt("voters '" + text + "'");
        }
    }

    private void handOvers(String list) throws Corrupt {
        for (String open : list.split(",", -1)) {
            String[] parts = open.split(":", -1);
            if (parts.length != 5) {
                throw new Corrupt("hand-over '" + open + "'");
            }
            handOvers.add(new NodesFile.OpenHandOver(
                    stage(parts[0]), id(parts[1]).hex(), slots(parts[4]), id(parts[2]), number(parts[3], Long.MAX_VALUE)));
        }
    }

    private void grants(String list) throws Corrupt {
        for (String grant : list.split(",", -1)) {
            String[] parts = grant.split(":", -1);
            if (parts.length != 5) {
                throw new Corrupt("grant '" + grant + "'");
            }
            grants.add(new SlotGrant(
                    id(parts[0]), id(parts[1]).hex(), id(parts[2]), number(parts[3], Long.MAX_VALUE), slots(parts[4])));
        }
    }

    private void arrivals(String list) throws Corrupt {
        for (String arrival : list.split(",", -1)) {
            int colon = arrival.indexOf(':');
            if (colon < 0) {
                throw new Corrupt("arrival '" + arrival + "'");
            }
            arrivals.put(id(arrival.substring(0, colon)), slots(arrival.substring(colon + 1)));
        }
    }

    private static NodesFile.OpenHandOver.Stage stage(String word) throws Corrupt {
        for (NodesFile.OpenHandOver.Stage stage : NodesFile.OpenHandOver.Stage.values()) {
            if (stage.word().equals(word)) {
                return stage;
            }
        }
        throw new Corrupt("stage of a hand-over '" + word + "'");
    }

    private static SlotSet slots(String ranges) throws Corrupt {
        BitSet slots = new BitSet(Slot.COUNT);
        for (String range : ranges.split("\\+", -1)) {
            int dash = range.indexOf('-');
            int first = slot(dash < 0 ? range : range.substring(0, dash));
            int last = dash < 0 ? first : slot(range.substring(dash + 1));
            if (last < first) {
                throw new Corrupt("slots '" + ranges + "'");
            }
            slots.set(first, last + 1);
        }
        return SlotSet.of(slots);
    }

    private void contested(String list) throws Corrupt {
        for (String contest : list.split(",", -1)) {
            int colon = contest.indexOf(':');
            if (colon < 0) {
                throw new Corrupt("contest '" + contest + "'");
            }
            contested.put(id(contest.substring(0, colon)), number(contest.substring(colon + 1), Long.MAX_VALUE));
        }
    }

    private void node(String[] columns) throws Corrupt {
        if (columns.length < COLUMNS_BEFORE_SLOTS) {
            throw new Corrupt("only " + columns.length + " columns");
        }
        NodeId id = id(columns[0]);
        if (!ids.add(id)) {
            throw new Corrupt("node " + id + " for the second time");
        }
        Address address = address(columns[1]);
        Set<NodeFlag> flags = flags(columns[2]);
        boolean myself = flags.contains(NodeFlag.MYSELF);
        if (myself && myselfSeen) {
            throw new Corrupt("a second node is marked as myself");
        }
        myselfSeen |= myself;
        boolean linked = columns[7].equals("connected");
        if (!linked && !columns[7].equals("disconnected")) {
            throw new Corrupt("link state '" + columns[7] + "'");
        }
        nodes.add(new NodesFile.Entry(
                id,
                address.ip,
                address.port,
                address.tlsPort,
                address.busPort,
                address.hostname,
                address.humanName,
                address.zone,
                address.shard,
                flags,
                columns[3].equals("-") ? null : id(columns[3]),
                number(columns[4], Long.MAX_VALUE),
                number(columns[5], Long.MAX_VALUE),
                number(columns[6], Long.MAX_VALUE),
                linked,
                slots(columns, id, myself)));
    }

    /** The second column, {@code ip:port@busPort,hostname,name=value,...}; older files end sooner. */
    private static final class Address {
        private String ip = "";
        private int port;
        private int tlsPort;
        private int busPort;
        private String hostname = "";
        private String humanName = "";
        private String zone = "";
        private String shard = "";
    }

    private Address address(String column) throws Corrupt {
        Address address = new Address();
        String[] parts = column.split(",", -1);
        int at = parts[0].indexOf('@');
        HostPort client = HostPort.split(at < 0 ? parts[0] : parts[0].substring(0, at));
        if (!client.hasColon()) {
            throw new Corrupt("address '" + column + "'");
        }
        // A start script that edits this column may have left its placeholder here, such as ${POD_IP}. The nodes learn their addresses
        // from each other.
        String ip = client.host();
        address.ip = Names.isAddress(ip) ? ip : "";
        address.port = (int) number(client.port(), 65535);
        address.busPort = at < 0 ? address.port + 10000 : (int) number(parts[0].substring(at + 1), 65535);
        if (parts.length > 1) {
            address.hostname = parts[1];
        }
        for (int i = 2; i < parts.length; i++) {
            auxiliary(address, parts[i]);
        }
        if (!Names.isHostname(address.hostname)) {
            throw new Corrupt("name in '" + column + "'");
        }
        if (!Names.isHumanName(address.humanName)) {
            // The node will send its name again.
            address.humanName = "";
        }
        if (!Names.isZone(address.zone)) {
            address.zone = "";
        }
        return address;
    }

    private void auxiliary(Address address, String field) throws Corrupt {
        int equals = field.indexOf('=');
        if (equals < 1) {
            throw new Corrupt("field '" + field + "'");
        }
        String value = field.substring(equals + 1);
        switch (field.substring(0, equals)) {
            case "shard-id" -> address.shard = id(value).hex();
            case "nodename" -> address.humanName = value;
            case "availability-zone" -> address.zone = value;
            case "tls-port" -> address.tlsPort = (int) number(value, 65535);
            case "tcp-port" -> {
                address.tlsPort = address.port;
                address.port = (int) number(value, 65535);
            }
            default -> skipped.add(field.substring(0, equals));
        }
    }

    private static Set<NodeFlag> flags(String column) throws Corrupt {
        Set<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);
        if (column.equals("noflags")) {
            return flags;
        }
        for (String word : column.split(",", -1)) {
            flags.add(flag(word));
        }
        return flags;
    }

    private static NodeFlag flag(String word) throws Corrupt {
        for (NodeFlag flag : NodeFlag.values()) {
            if (flag.word().equals(word)) {
                return flag;
            }
        }
        throw new Corrupt("unknown flag '" + word + "'");
    }

    private SlotSet slots(String[] columns, NodeId id, boolean myself) throws Corrupt {
        List<Integer> slots = new ArrayList<>();
        for (int i = COLUMNS_BEFORE_SLOTS; i < columns.length; i++) {
            if (columns[i].startsWith("[") && myself) {
                open(columns[i]);
            } else {
                int dash = columns[i].indexOf('-');
                int first = slot(dash < 0 ? columns[i] : columns[i].substring(0, dash));
                int last = dash < 0 ? first : slot(columns[i].substring(dash + 1));
                for (int slot = first; slot <= last; slot++) {
                    if (owners[slot] != null) {
                        throw new Corrupt("slot " + slot + " for the second time");
                    }
                    owners[slot] = id;
                    slots.add(slot);
                }
            }
        }
        return SlotSet.of(slots.stream().mapToInt(Integer::intValue).toArray());
    }

    /** {@code [93->-id]} or {@code [77-<-id]}. */
    private void open(String column) throws Corrupt {
        int dash = column.indexOf('-');
        if (dash < 0 || !column.endsWith("]") || column.length() != dash + 3 + NodeId.LENGTH + 1) {
            throw new Corrupt("open slot '" + column + "'");
        }
        int slot = slot(column.substring(1, dash));
        NodeId other = id(column.substring(dash + 3, column.length() - 1));
        switch (column.substring(dash, dash + 3)) {
            case "->-" -> migrating.put(slot, other);
            case "-<-" -> importing.put(slot, other);
            default -> throw new Corrupt("open slot '" + column + "'");
        }
    }

    private static int slot(String text) throws Corrupt {
        return (int) number(text, Slot.COUNT - 1);
    }

    private static NodeId id(String text) throws Corrupt {
        if (!NodeId.isValid(text)) {
            throw new Corrupt("not a node id: '" + text + "'");
        }
        return new NodeId(text);
    }

    private static long number(String text, long max) throws Corrupt {
        if (text.isEmpty() || text.length() > 19 || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw new Corrupt("not a number: '" + text + "'");
        }
        try {
            long value = Long.parseLong(text);
            if (value <= max) {
                return value;
            }
        } catch (NumberFormatException _) {
            // The number is too large for a long, so it is out of range.
        }
        throw new Corrupt("out of range: '" + text + "'");
    }
}
