package io.granary.gossip.wire;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.GossipEntry;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.SlotGrant;
import io.granary.gossip.VoterMessage;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Encodes messages: numbers are big-endian, and texts are padded with NUL. */
public final class BusEncoder {

    private BusEncoder() {}

    /** The whole frame. */
    public static byte[] encode(BusMessage message) {
        ByteBuffer out = ByteBuffer.allocate(lengthOf(message));
        putHeader(out, message);
        out.position(BusLayout.HEADER_BYTES);
        switch (message) {
            case BusMessage.Heartbeat heartbeat -> putHeartbeat(out, heartbeat);
            case BusMessage.Fail fail -> putText(out, fail.node().hex());
            case BusMessage.Publish publish ->
                out.putInt(publish.channel().length)
                        .putInt(publish.message().length)
                        .put(publish.channel())
                        .put(publish.message());
            case BusMessage.Update update -> {
                out.putLong(update.configEpoch());
                putText(out, update.node().hex());
                update.slots().write(out, out.position());
            }
            case BusMessage.Module module ->
                out.putLong(module.module())
                        .putInt(module.payload().length)
                        .put((byte) module.kind())
                        .put(module.payload());
            case BusMessage.FailoverAuthRequest _, BusMessage.FailoverAuthAck _, BusMessage.MfStart _ -> {}
        }
        return out.array();
    }

    /** How long the frame will be. */
    public static int lengthOf(BusMessage message) {
        return Math.addExact(
                BusLayout.HEADER_BYTES,
                switch (message) {
                    case BusMessage.Heartbeat heartbeat ->
                        heartbeat.gossip().size() * BusLayout.GOSSIP_BYTES + extensionBytes(heartbeat.extensions());
                    case BusMessage.Fail _ -> NodeId.LENGTH;
                    case BusMessage.Publish publish ->
                        Math.addExact(
                                Math.addExact(BusLayout.PUBLISH_BYTES, publish.channel().length),
                                publish.message().length);
                    case BusMessage.Update _ -> BusLayout.UPDATE_BYTES;
                    case BusMessage.Module module -> Math.addExact(BusLayout.MODULE_BYTES, module.payload().length);
                    case BusMessage.FailoverAuthRequest _, BusMessage.FailoverAuthAck _, BusMessage.MfStart _ -> 0;
                });
    }

    private static int extensionBytes(List<PingExtension> extensions) {
        int bytes = 0;
        for (PingExtension extension : extensions) {
            bytes += BusLayout.EXTENSION_HEADER_BYTES + BusLayout.aligned(dataBytes(extension));
        }
        return bytes;
    }

    private static int dataBytes(PingExtension extension) {
        return switch (extension) {
            case PingExtension.Hostname hostname -> hostname.name().length() + 1;
            case PingExtension.HumanName humanName -> humanName.name().length() + 1;
            case PingExtension.Zone zone -> zone.name().length() + 1;
            case PingExtension.Priority _ -> Integer.BYTES;
            case PingExtension.ClientIp told -> told.ip().length() + 1;
            case PingExtension.ClientPort _, PingExtension.RemainingPledges _ -> Short.BYTES;
            case PingExtension.ForgottenNode _ -> BusLayout.FORGOTTEN_NODE_BYTES;
            case PingExtension.ShardId _ -> BusLayout.SHARD_ID_BYTES;
            case PingExtension.VotingShards _ -> Long.BYTES;
            case PingExtension.ShardOf _ -> 2 * NodeId.LENGTH;
            case PingExtension.KnownVoters known -> Integer.BYTES + VotersText.of(known.list()).length();
            case VoterMessage message -> Integer.BYTES + VotersText.of(message).length();
            case PingExtension.KnownClaims claims -> Long.BYTES * claims.fingerprints().size();
            case PingExtension.ShardMember _ -> NodeId.LENGTH;
            case PingExtension.HistoryEpoch _ -> Long.BYTES;
            case PingExtension.Vouched _ -> 0;
            case InSyncRecord record -> (2 * Integer.BYTES) + RecordsText.of(record).length() + RecordsText.exclusionsOf(record).length();
            case PingExtension.Fence _ -> Long.BYTES;
            case PingExtension.Copy _ -> BusLayout.COPY_BYTES;
            case PingExtension.ReturnedClaim _ -> BusLayout.RETURNED_CLAIM_BYTES;
            case PingExtension.Granted _ -> BusLayout.GRANTED_BYTES;
            case PingExtension.EventInterest interest -> Integer.BYTES + interest.names().length();
            case PingExtension.Machine machine -> Integer.BYTES + machine.name().length();
            case PingExtension.SharedVersion shared -> Integer.BYTES + shared.version().length();
        };
    }

    private static void putHeader(ByteBuffer out, BusMessage message) {
        BusHeader header = message.header();
        out.putInt(0, BusLayout.SIGNATURE);
        out.putInt(BusLayout.TOTAL_LENGTH_AT, out.capacity());
        putShort(out, BusLayout.VERSION_AT, BusLayout.VERSION);
        putShort(out, BusLayout.PORT_AT, header.port());
        putShort(out, BusLayout.TYPE_AT, message.type().code());
        out.putLong(BusLayout.CURRENT_EPOCH_AT, header.currentEpoch());
        out.putLong(BusLayout.CONFIG_EPOCH_AT, header.configEpoch());
        out.putLong(BusLayout.OFFSET_AT, header.offset());
        putText(out.position(BusLayout.SENDER_AT), header.sender().hex());
        header.slots().write(out, BusLayout.SLOTS_AT);
        if (header.primary() != null) {
            putText(out.position(BusLayout.PRIMARY_AT), header.primary().hex());
        }
        putText(out.position(BusLayout.IP_AT), header.ip());
        if (header.stamp() != null) {
            putStamp(out, header.stamp(), header.messageFlags());
        }
        putShort(out, BusLayout.SECOND_PORT_AT, header.secondPort());
        putShort(out, BusLayout.BUS_PORT_AT, header.busPort());
        putShort(out, BusLayout.FLAGS_AT, header.flags());
        out.put(BusLayout.STATE_AT, (byte) (header.ok() ? 0 : 1));
        out.put(BusLayout.MESSAGE_FLAGS_AT, (byte) header.messageFlags());
        int ownFlags = header.messageFlags() >> BusLayout.OWN_MESSAGE_FLAGS_SHIFT & BusLayout.OWN_FLAGS_MASK;
        putShort(out, BusLayout.OWN_FLAGS_AT, historyAge(header) << BusLayout.HISTORY_AGE_SHIFT | ownFlags);
    }

    private static int historyAge(BusHeader header) {
        long epoch = header.stamp() == null ? ReplicationStatus.NO_EPOCH : header.stamp().historyEpoch();
        long age = header.configEpoch() - epoch;
        return epoch != ReplicationStatus.NO_EPOCH && age >= 0 && age < BusLayout.HISTORY_AGE_LIMIT ? (int) age + 1 : 0;
    }

    private static void putStamp(ByteBuffer out, BusHeader.Stamp stamp, int messageFlags) {
        putShort(out, BusLayout.STAMP_AT, BusLayout.STAMP_MARK);
        out.putLong(BusLayout.BOOT_AT, stamp.boot());
        out.putLong(BusLayout.SEQUENCE_AT, stamp.sequence());
        out.putLong(BusLayout.ANSWERED_AT, stamp.replyTo());
        putShort(out, BusLayout.PLEDGE_AT, stamp.pledgeMs());
        int version = (messageFlags & BusHeader.EXTENDS_PLEDGES) != 0 ? BusLayout.STAMP_VERSION_EXTENDING_PLEDGES : BusLayout.STAMP_VERSION;
        out.put(BusLayout.STAMP_VERSION_AT, (byte) version);
        out.put(BusLayout.STAMP_FLAGS_AT, (byte) ((stamp.behind() ? BusLayout.STAMP_BEHIND : 0)
                | messageFlags >> BusLayout.STAMP_MESSAGE_FLAGS_SHIFT & BusLayout.STAMP_MESSAGE_FLAGS_MASK
                | (stamp.campaigning() ? BusLayout.STAMP_STANDING : 0)
                | (stamp.confirmation() ? BusLayout.STAMP_SURE : 0)));
    }

    private static void putHeartbeat(ByteBuffer out, BusMessage.Heartbeat heartbeat) {
        putShort(out, BusLayout.COUNT_AT, heartbeat.gossip().size());
        putShort(out, BusLayout.EXTENSIONS_AT, heartbeat.extensions().size());
        for (GossipEntry entry : heartbeat.gossip()) {
            int start = out.position();
            putText(out, entry.id().hex());
            out.putInt((int) entry.pingSentS()).putInt((int) entry.pongReceivedS());
            putText(out, entry.ip());
            out.position(start + 94);
            out.putShort((short) entry.port()).putShort((short) entry.busPort());
            out.putShort((short) entry.flags()).putShort((short) entry.secondPort());
            out.putShort((short) contested(entry, heartbeat.header().currentEpoch()));
            out.position(start + BusLayout.GOSSIP_BYTES);
        }
        for (PingExtension extension : heartbeat.extensions()) {
            int start = out.position();
            int length = BusLayout.EXTENSION_HEADER_BYTES + BusLayout.aligned(dataBytes(extension));
            out.putInt(length).putShort((short) code(extension)).putShort((short) 0);
            switch (extension) {
                case PingExtension.Hostname hostname -> putText(out, hostname.name());
                case PingExtension.HumanName humanName -> putText(out, humanName.name());
                case PingExtension.Zone zone -> putText(out, zone.name());
                case PingExtension.Priority told -> out.putInt(told.value());
                case PingExtension.ClientIp told -> putText(out, told.ip());
                case PingExtension.ClientPort told -> out.putShort((short) told.port());
                case PingExtension.RemainingPledges(int ms) -> out.putShort((short) ms);
                case PingExtension.ForgottenNode forgotten -> {
                    putText(out, forgotten.id().hex());
                    out.putLong(forgotten.ttlS());
                }
                case PingExtension.ShardId shard -> putText(out, shard.id());
                case PingExtension.VotingShards(long digest) -> out.putLong(digest);
                case PingExtension.ShardOf told -> putText(out, told.node().hex() + told.shard());
                case PingExtension.KnownVoters known -> putMeasured(out, VotersText.of(known.list()));
                case VoterMessage message -> putMeasured(out, VotersText.of(message));
                case PingExtension.KnownClaims claims -> claims.fingerprints().forEach(out::putLong);
                case PingExtension.ShardMember(NodeId id) -> putText(out, id.hex());
                case PingExtension.HistoryEpoch(long epoch) -> out.putLong(epoch);
                case PingExtension.Vouched _ -> { }
                case InSyncRecord record -> {
                    putMeasured(out, RecordsText.of(record));
                    putMeasured(out, RecordsText.exclusionsOf(record));
                }
                case PingExtension.Fence(long term) -> out.putLong(term);
                case PingExtension.Copy copy -> putCopy(out, copy);
                case PingExtension.ReturnedClaim claim -> putClaim(out, claim);
                case PingExtension.Granted(SlotGrant grant) -> putGrant(out, grant);
                case PingExtension.EventInterest(String names) -> putMeasured(out, names);
                case PingExtension.Machine(String name) -> putMeasured(out, name);
                case PingExtension.SharedVersion(String version) -> putMeasured(out, version);
            }
            out.position(start + length);
        }
    }

    private static void putCopy(ByteBuffer out, PingExtension.Copy copy) {
        putText(out, copy.shard());
        out.putLong(copy.position().term()).putLong(copy.position().offset()).put((byte) BusLayout.INTACT_CODES.indexOf(copy.intact()));
    }

    private static void putClaim(ByteBuffer out, PingExtension.ReturnedClaim claim) {
        putText(out, claim.shard());
        out.putLong(claim.configEpoch());
        claim.slots().write(out, out.position());
    }

    private static void putGrant(ByteBuffer out, SlotGrant grant) {
        int start = out.position();
        putText(out, grant.holder().hex());
        putText(out, grant.job());
        putText(out, grant.target().hex());
        out.putLong(grant.epoch());
        grant.slots().write(out, start + BusLayout.GRANTED_SLOTS_AT);
    }

    /**
     * Encodes by how many epochs the contested election lies behind the current one. If the number is too large for the field,
     * a later election is sent. That is safe: it bars the node's votes in more epochs than necessary, never in fewer.
     */
    private static int contested(GossipEntry entry, long currentEpoch) {
        if (entry.contestedEpoch() == 0) {
            return 0;
        }
        long behind = Math.max(0, currentEpoch - entry.contestedEpoch());
        return (int) Math.min(behind + 1, BusLayout.CONTESTED_LIMIT);
    }

    private static int code(PingExtension extension) {
        return switch (extension) {
            case PingExtension.Hostname _ -> BusLayout.HOSTNAME;
            case PingExtension.HumanName _ -> BusLayout.HUMAN_NAME;
            case PingExtension.Zone _ -> BusLayout.ZONE;
            case PingExtension.Priority _ -> BusLayout.PRIORITY;
            case PingExtension.ClientIp told -> told.ipv6() ? BusLayout.CLIENT_IPV6 : BusLayout.CLIENT_IPV4;
            case PingExtension.ClientPort told -> told.tls() ? BusLayout.CLIENT_TLS_PORT : BusLayout.CLIENT_PORT;
            case PingExtension.RemainingPledges _ -> BusLayout.REMAINING_PLEDGES;
            case PingExtension.ForgottenNode _ -> BusLayout.FORGOTTEN_NODE;
            case PingExtension.ShardId _ -> BusLayout.SHARD_ID;
            case PingExtension.VotingShards _ -> BusLayout.VOTING_SHARDS;
            case PingExtension.ShardOf _ -> BusLayout.SHARD_OF;
            case PingExtension.KnownVoters _ -> BusLayout.KNOWN_VOTERS;
            case VoterMessage _ -> BusLayout.VOTER_MESSAGE;
            case PingExtension.KnownClaims _ -> BusLayout.KNOWN_CLAIMS;
            case PingExtension.ShardMember _ -> BusLayout.SHARD_MEMBER;
            case PingExtension.HistoryEpoch _ -> BusLayout.HISTORY_EPOCH;
            case PingExtension.Vouched _ -> BusLayout.VOUCHED;
            case InSyncRecord _ -> BusLayout.IN_SYNC_RECORD;
            case PingExtension.Fence _ -> BusLayout.FENCE;
            case PingExtension.Copy _ -> BusLayout.COPY;
            case PingExtension.ReturnedClaim _ -> BusLayout.RETURNED_CLAIM;
            case PingExtension.Granted _ -> BusLayout.GRANTED;
            case PingExtension.EventInterest _ -> BusLayout.EVENT_INTEREST;
            case PingExtension.Machine _ -> BusLayout.MACHINE;
            case PingExtension.SharedVersion _ -> BusLayout.SHARED_VERSION;
        };
    }

    private static void putShort(ByteBuffer out, int at, int value) {
        out.putShort(at, (short) value);
    }

    private static void putText(ByteBuffer out, String text) {
        out.put(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    private static void putMeasured(ByteBuffer out, String text) {
        putText(out.putInt(text.length()), text);
    }
}
