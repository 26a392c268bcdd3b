package io.granary.gossip.wire;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.LogPosition;
import io.granary.gossip.MessageType;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.VoterList;
import io.granary.gossip.VoterMessage;
import io.granary.slots.SlotSet;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decodes complete frames and checks them field by field. Lengths that a peer has sent are computed as long values. They are
 * compared with the real length of the frame before anything is read or allocated.
 */
public final class BusDecoder {

    /** The flags that gossip about another node may contain. MYSELF is not one of them. */
    private static final int GOSSIP_FLAGS =
            NodeFlag.bits(EnumSet.complementOf(EnumSet.of(NodeFlag.MYSELF)));

    /** The flags that a node may send about itself. */
    private static final int HEADER_FLAGS =
            NodeFlag.bits(EnumSet.allOf(NodeFlag.class)) | BusHeader.READS_SHORT_HEADERS;

    private BusDecoder() {}

    /** The result of decoding a frame. */
    public sealed interface Decoded {}

    public record Message(BusMessage message) implements Decoded {}

    /** A well-formed frame of an unknown type. The caller skips it. */
    public record Ignored(int type) implements Decoded {}

    /**
     * A malformed frame. The caller drops it and logs the reason. The link remains usable, because the length of the frame is
     * known.
     */
    public record Refused(String reason) implements Decoded {}

    /** Why a frame is refused; never leaves this class. */
    private static final class Malformed extends Exception {
        private static final long serialVersionUID = 1;

        Malformed(String reason) {
            super(reason, null, false, false);
        }
    }

    /** Reads the frame between position and limit; the buffer stays as it is. */
    public static Decoded decode(ByteBuffer frame) {
        ByteBuffer in = frame.slice();
        if (in.remaining() < BusFrame.PREFIX_BYTES) {
            return new Refused("shorter than its first fields");
        }
        switch (BusFrame.lengthOf(in, Integer.MAX_VALUE)) {
            case BusFrame.Refused refused -> {
                return new Refused(refused.reason());
            }
            case BusFrame.Length length -> {
                if (length.bytes() != in.remaining()) {
                    return new Refused("length " + length.bytes() + " in a frame of " + in.remaining());
                }
            }
        }
        int code = unsigned(in, BusLayout.TYPE_AT);
        MessageType type = MessageType.of(code);
        if (type == null) {
            return new Ignored(code);
        }
        try {
            return new Message(message(in, type));
        } catch (Malformed malformed) {
            return new Refused(type.word() + ": " + malformed.getMessage());
        }
    }

    /**
     * Reads only the header of a frame with a published message, which is all that the cluster state needs. The returned
     * message is empty.
     */
    public static Decoded sender(ByteBuffer frame) {
        ByteBuffer in = frame.slice();
        MessageType type = MessageType.of(unsigned(in, BusLayout.TYPE_AT));
        try {
            return new Message(new BusMessage.Publish(type, header(in), new byte[0], new byte[0]));
        } catch (Malformed malformed) {
            return new Refused(type.word() + ": " + malformed.getMessage());
        }
    }

    private static BusMessage message(ByteBuffer in, MessageType type) throws Malformed {
        BusHeader header = header(in);
        return switch (type) {
            case PING, PONG, MEET -> heartbeat(in, type, header);
            case FAIL -> new BusMessage.Fail(header, id(in, BusLayout.HEADER_BYTES));
            case PUBLISH, PUBLISHSHARD -> publish(in, type, header);
            case UPDATE ->
                new BusMessage.Update(
                        header,
                        epoch(in, BusLayout.HEADER_BYTES),
                        id(in, BusLayout.HEADER_BYTES + 8),
                        SlotSet.read(in, BusLayout.HEADER_BYTES + 48));
            case FAILOVER_AUTH_REQUEST -> new BusMessage.FailoverAuthRequest(header);
            case FAILOVER_AUTH_ACK -> new BusMessage.FailoverAuthAck(header);
            case MFSTART -> new BusMessage.MfStart(header);
            case MODULE -> module(in, header);
        };
    }

    private static BusHeader header(ByteBuffer in) throws Malformed {
        return new BusHeader(
                id(in, BusLayout.SENDER_AT),
                epoch(in, BusLayout.CURRENT_EPOCH_AT),
                epoch(in, BusLayout.CONFIG_EPOCH_AT),
                in.getLong(BusLayout.OFFSET_AT),
                SlotSet.read(in, BusLayout.SLOTS_AT),
                in.get(BusLayout.PRIMARY_AT) == 0 ? absentId(in) : id(in, BusLayout.PRIMARY_AT),
                address(in, BusLayout.IP_AT),
                unsigned(in, BusLayout.PORT_AT),
                unsigned(in, BusLayout.SECOND_PORT_AT),
                unsigned(in, BusLayout.BUS_PORT_AT),
                unsigned(in, BusLayout.FLAGS_AT) & HEADER_FLAGS,
                in.get(BusLayout.STATE_AT) == 0,
                messageFlags(in),
                stamp(in));
    }

    private static int messageFlags(ByteBuffer in) {
        boolean stamped = unsigned(in, BusLayout.STAMP_AT) == BusLayout.STAMP_MARK;
        int ofStamp = stamped ? in.get(BusLayout.STAMP_FLAGS_AT) : 0;
        int version = stamped ? Byte.toUnsignedInt(in.get(BusLayout.STAMP_VERSION_AT)) : 0;
        return in.get(BusLayout.MESSAGE_FLAGS_AT) & 0xff
                | (version >= BusLayout.STAMP_VERSION_EXTENDING_PLEDGES ? BusHeader.EXTENDS_PLEDGES : 0)
                | (stamped ? BusHeader.KEEPS_RECORDS : 0)
                | (unsigned(in, BusLayout.OWN_FLAGS_AT) & BusLayout.OWN_FLAGS_MASK) << BusLayout.OWN_MESSAGE_FLAGS_SHIFT
                | (ofStamp & BusLayout.STAMP_MESSAGE_FLAGS_MASK) << BusLayout.STAMP_MESSAGE_FLAGS_SHIFT;
    }

    private static BusHeader.@Nullable Stamp stamp(ByteBuffer in) {
        return unsigned(in, BusLayout.STAMP_AT) == BusLayout.STAMP_MARK
                ? new BusHeader.Stamp(
                        in.getLong(BusLayout.BOOT_AT),
                        in.getLong(BusLayout.SEQUENCE_AT),
                        in.getLong(BusLayout.ANSWERED_AT),
                        unsigned(in, BusLayout.PLEDGE_AT),
                        (in.get(BusLayout.STAMP_FLAGS_AT) & BusLayout.STAMP_STANDING) != 0,
                        (in.get(BusLayout.STAMP_FLAGS_AT) & BusLayout.STAMP_BEHIND) != 0,
                        (in.get(BusLayout.STAMP_FLAGS_AT) & BusLayout.STAMP_SURE) != 0,
                        historyEpoch(in))
                : null;
    }

    private static long historyEpoch(ByteBuffer in) {
        int age = (unsigned(in, BusLayout.OWN_FLAGS_AT) >> BusLayout.HISTORY_AGE_SHIFT) - 1;
        long configEpoch = in.getLong(BusLayout.CONFIG_EPOCH_AT);
        return age < 0 || age > configEpoch ? ReplicationStatus.NO_EPOCH : configEpoch - age;
    }

    private static BusMessage heartbeat(ByteBuffer in, MessageType type, BusHeader header) throws Malformed {
        int count = unsigned(in, BusLayout.COUNT_AT);
        long gossipEnd = BusLayout.HEADER_BYTES + (long) count * BusLayout.GOSSIP_BYTES;
        if (count > BusLayout.GOSSIP_LIMIT || gossipEnd > in.limit()) {
            throw new Malformed(count + " gossip entries in a frame of " + in.limit());
        }
        List<GossipEntry> gossip = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            gossip.add(entry(in, BusLayout.HEADER_BYTES + i * BusLayout.GOSSIP_BYTES, header));
        }
        int extensions = header.has(BusHeader.EXTENSIONS) ? unsigned(in, BusLayout.EXTENSIONS_AT) : 0;
        return new BusMessage.Heartbeat(type, header, gossip, extensions(in, (int) gossipEnd, extensions));
    }

    private static GossipEntry entry(ByteBuffer in, int at, BusHeader header) throws Malformed {
        return new GossipEntry(
                id(in, at),
                Integer.toUnsignedLong(in.getInt(at + 40)),
                Integer.toUnsignedLong(in.getInt(at + 44)),
                address(in, at + 48),
                unsigned(in, at + 94),
                unsigned(in, at + 100),
                unsigned(in, at + 96),
                unsigned(in, at + 98) & GOSSIP_FLAGS,
                header.stamp() == null ? 0 : contested(unsigned(in, at + BusLayout.CONTESTED_AT), header.currentEpoch()));
    }

    private static long contested(int behind, long currentEpoch) {
        return behind == 0 ? 0 : Math.max(0, currentEpoch - (behind - 1));
    }

    private static List<PingExtension> extensions(ByteBuffer in, int start, int count) throws Malformed {
        List<PingExtension> extensions = new ArrayList<>();
        int at = start;
        for (int i = 0; i < count; i++) {
            int left = in.limit() - at;
            if (left < BusLayout.EXTENSION_HEADER_BYTES) {
                throw new Malformed("extension " + i + " is missing");
            }
            long length = Integer.toUnsignedLong(in.getInt(at));
            if (length < BusLayout.EXTENSION_HEADER_BYTES || length % 8 != 0 || length > left) {
                throw new Malformed("extension " + i + " of " + length + " bytes where " + left + " are left");
            }
            PingExtension extension =
                    extension(in, unsigned(in, at + 4), at + BusLayout.EXTENSION_HEADER_BYTES, at + (int) length);
            if (extension != null) {
                extensions.add(extension);
            }
            at += (int) length;
        }
        if (at != in.limit()) {
            throw new Malformed((in.limit() - at) + " bytes too many");
        }
        return extensions;
    }

    /** Null for an unknown type, and for a name that no other node could store. */
    private static @Nullable PingExtension extension(ByteBuffer in, int type, int from, int to) throws Malformed {
        switch (type) {
            case BusLayout.HOSTNAME -> {
                String name = text(in, from, to);
                if (!Names.isHostname(name)) {
                    throw new Malformed("not a hostname");
                }
                return new PingExtension.Hostname(name);
            }
            case BusLayout.HUMAN_NAME -> {
                String name = text(in, from, to);
                return Names.isHumanName(name) ? new PingExtension.HumanName(name) : null;
            }
            case BusLayout.ZONE -> {
                String name = text(in, from, to);
                return Names.isZone(name) ? new PingExtension.Zone(name) : null;
            }
            case BusLayout.PRIORITY -> {
                atLeast(Integer.BYTES, from, to);
                return in.getInt(from) < 0 ? null : new PingExtension.Priority(in.getInt(from));
            }
            case BusLayout.CLIENT_IPV4, BusLayout.CLIENT_IPV6 -> {
                boolean ipv6 = type == BusLayout.CLIENT_IPV6;
                String ip = ipv6 || to - from <= BusLayout.CLIENT_IPV4_BYTES ? text(in, from, to) : "";
                return !ip.isEmpty() && Names.isAddress(ip) ? new PingExtension.ClientIp(ipv6, ip) : null;
            }
            case BusLayout.CLIENT_PORT, BusLayout.CLIENT_TLS_PORT -> {
                atLeast(Short.BYTES, from, to);
                return new PingExtension.ClientPort(type == BusLayout.CLIENT_TLS_PORT, unsigned(in, from));
            }
            case BusLayout.REMAINING_PLEDGES -> {
                atLeast(Short.BYTES, from, to);
                return new PingExtension.RemainingPledges(unsigned(in, from));
            }
            case BusLayout.FORGOTTEN_NODE -> {
                atLeast(BusLayout.FORGOTTEN_NODE_BYTES, from, to);
                long ttlS = in.getLong(from + NodeId.LENGTH);
                return new PingExtension.ForgottenNode(id(in, from), ttlS < 0 ? Long.MAX_VALUE : ttlS);
            }
            case BusLayout.SHARD_ID -> {
                atLeast(BusLayout.SHARD_ID_BYTES, from, to);
                return new PingExtension.ShardId(id(in, from).hex());
            }
            case BusLayout.VOTING_SHARDS -> {
                atLeast(Long.BYTES, from, to);
                return new PingExtension.VotingShards(in.getLong(from));
            }
            case BusLayout.KNOWN_CLAIMS -> {
                return new PingExtension.KnownClaims(Stream.iterate(from, at -> at < to, at -> at + Long.BYTES).map(in::getLong).toList());
            }
            case BusLayout.KNOWN_VOTERS, BusLayout.VOTER_MESSAGE -> {
                return ofVoters(type, measuredText(in, from, to, "voters"));
            }
            case BusLayout.IN_SYNC_RECORD, BusLayout.FENCE, BusLayout.COPY -> {
                return ofInSyncSets(in, type, from, to);
            }
            case BusLayout.SHARD_OF -> {
                atLeast(2 * NodeId.LENGTH, from, to);
                return new PingExtension.ShardOf(id(in, from), id(in, from + NodeId.LENGTH).hex());
            }
            case BusLayout.SHARD_MEMBER -> {
                atLeast(NodeId.LENGTH, from, to);
                return new PingExtension.ShardMember(id(in, from));
            }
            case BusLayout.VOUCHED -> {
                return new PingExtension.Vouched();
            }
            case BusLayout.HISTORY_EPOCH -> {
                atLeast(Long.BYTES, from, to);
                return new PingExtension.HistoryEpoch(Math.max(ReplicationStatus.NO_EPOCH, in.getLong(from)));
            }
            case BusLayout.RETURNED_CLAIM -> {
                atLeast(BusLayout.RETURNED_CLAIM_BYTES, from, to);
                return new PingExtension.ReturnedClaim(
                        id(in, from).hex(), epoch(in, from + NodeId.LENGTH), SlotSet.read(in, from + BusLayout.RETURNED_SLOTS_AT));
            }
            case BusLayout.GRANTED -> {
                atLeast(BusLayout.GRANTED_BYTES, from, to);
                SlotGrant grant = new SlotGrant(
                        id(in, from),
                        id(in, from + NodeId.LENGTH).hex(),
                        id(in, from + 2 * NodeId.LENGTH),
                        epoch(in, from + BusLayout.GRANTED_EPOCH_AT),
                        SlotSet.read(in, from + BusLayout.GRANTED_SLOTS_AT));
                return grant.slots().isEmpty() ? null : new PingExtension.Granted(grant);
            }
            case BusLayout.EVENT_INTEREST -> {
                return new PingExtension.EventInterest(measuredText(in, from, to, "an interest in events"));
            }
            case BusLayout.MACHINE -> {
                return new PingExtension.Machine(measuredText(in, from, to, "a machine name"));
            }
            case BusLayout.SHARED_VERSION -> {
                return new PingExtension.SharedVersion(measuredText(in, from, to, "a version"));
            }
            default -> {
                return null;
            }
        }
    }

    private static PingExtension ofInSyncSets(ByteBuffer in, int type, int from, int to) throws Malformed {
        if (type == BusLayout.COPY) {
            return copy(in, from, to);
        }
        if (type == BusLayout.FENCE) {
            atLeast(Long.BYTES, from, to);
            canGrow(in.getLong(from));
            return new PingExtension.Fence(in.getLong(from));
        }
        try {
            String text = measuredText(in, from, to, "in-sync record");
            InSyncRecord record = RecordsText.record(text);
            canGrow(record.term());
            // release 0.7 sends only padding after the record, which reads as an empty text if it is long enough
            int rest = from + Integer.BYTES + text.length();
            return to - rest < Integer.BYTES ? record : RecordsText.withExclusions(record, measuredText(in, rest, to, "exclusions"));
        } catch (IllegalArgumentException _) {
            throw new Malformed("not an in-sync record");
        }
    }

    private static PingExtension copy(ByteBuffer in, int from, int to) throws Malformed {
        atLeast(BusLayout.COPY_BYTES, from, to);
        int intact = in.get(from + BusLayout.COPY_BYTES - 1);
        if (intact < 0 || intact >= BusLayout.INTACT_CODES.size()) {
            throw new Malformed("unknown state of a copy: " + intact);
        }
        LogPosition position = new LogPosition(in.getLong(from + NodeId.LENGTH), in.getLong(from + NodeId.LENGTH + Long.BYTES));
        return new PingExtension.Copy(id(in, from).hex(), position, BusLayout.INTACT_CODES.get(intact));
    }

    private static PingExtension ofVoters(int type, String text) throws Malformed {
        try {
            if (type == BusLayout.KNOWN_VOTERS) {
                VoterList list = VotersText.list(text);
                canGrow(list.version());
                return new PingExtension.KnownVoters(list);
            }
            VoterMessage message = VotersText.message(text);
            canGrow(message.ballot().counter());
            return message;
        } catch (IllegalArgumentException _) {
            throw new Malformed("not a text about voters");
        }
    }

    private static void canGrow(long counter) throws Malformed {
        if (counter > Long.MAX_VALUE / 2) {
            throw new Malformed("counter " + counter);
        }
    }

    /** A text behind its length. Padding may follow it. */
    private static String measuredText(ByteBuffer in, int from, int to, String what) throws Malformed {
        atLeast(Integer.BYTES, from, to);
        int length = in.getInt(from);
        if (length < 0 || length > to - from - Integer.BYTES) {
            throw new Malformed(what + " of " + length + " bytes where " + (to - from) + " are left");
        }
        return new String(bytes(in, from + Integer.BYTES, length), StandardCharsets.ISO_8859_1);
    }

    private static BusMessage publish(ByteBuffer in, MessageType type, BusHeader header) throws Malformed {
        long channel = Integer.toUnsignedLong(in.getInt(BusLayout.HEADER_BYTES));
        long message = Integer.toUnsignedLong(in.getInt(BusLayout.HEADER_BYTES + 4));
        int start = BusLayout.HEADER_BYTES + BusLayout.PUBLISH_BYTES;
        if (start + channel + message != in.limit()) {
            throw new Malformed("channel of " + channel + " and message of " + message + " in a frame of " + in.limit());
        }
        return new BusMessage.Publish(
                type, header, bytes(in, start, (int) channel), bytes(in, start + (int) channel, (int) message));
    }

    private static BusMessage module(ByteBuffer in, BusHeader header) throws Malformed {
        long payload = Integer.toUnsignedLong(in.getInt(BusLayout.HEADER_BYTES + 8));
        int start = BusLayout.HEADER_BYTES + BusLayout.MODULE_BYTES;
        if (start + payload != in.limit()) {
            throw new Malformed("payload of " + payload + " in a frame of " + in.limit());
        }
        return new BusMessage.Module(
                header,
                in.getLong(BusLayout.HEADER_BYTES),
                in.get(BusLayout.HEADER_BYTES + 12) & 0xff,
                bytes(in, start, (int) payload));
    }

    private static void atLeast(int needed, int from, int to) throws Malformed {
        if (to - from < needed) {
            throw new Malformed("extension data of " + (to - from) + " bytes instead of " + needed);
        }
    }

    private static int unsigned(ByteBuffer in, int at) {
        return Short.toUnsignedInt(in.getShort(at));
    }

    /**
     * Refuses an epoch with the highest bit set. No cluster reaches it by counting elections, and every later sum would
     * overflow.
     */
    private static long epoch(ByteBuffer in, int at) throws Malformed {
        long epoch = in.getLong(at);
        if (epoch < 0) {
            throw new Malformed("epoch " + Long.toUnsignedString(epoch));
        }
        return epoch;
    }

    private static NodeId id(ByteBuffer in, int at) throws Malformed {
        String hex = new String(bytes(in, at, NodeId.LENGTH), StandardCharsets.ISO_8859_1);
        if (!NodeId.isValid(hex)) {
            throw new Malformed("not a node id");
        }
        return new NodeId(hex);
    }

    private static @Nullable NodeId absentId(ByteBuffer in) throws Malformed {
        for (int i = 0; i < NodeId.LENGTH; i++) {
            if (in.get(BusLayout.PRIMARY_AT + i) != 0) {
                throw new Malformed("not a node id");
            }
        }
        return null;
    }

    private static String address(ByteBuffer in, int at) throws Malformed {
        String address = text(in, at, at + BusLayout.IP_BYTES);
        if (!Names.isAddress(address)) {
            throw new Malformed("not an address");
        }
        return address;
    }

    /** Reads a text up to its first NUL. The bytes behind the NUL are ignored, because Redis sometimes leaves old data there. */
    private static String text(ByteBuffer in, int from, int to) throws Malformed {
        for (int end = from; end < to; end++) {
            if (in.get(end) == 0) {
                return new String(bytes(in, from, end - from), StandardCharsets.ISO_8859_1);
            }
        }
        throw new Malformed("text without an end");
    }

    private static byte[] bytes(ByteBuffer in, int from, int length) {
        byte[] bytes = new byte[length];
        in.get(from, bytes);
        return bytes;
    }
}
