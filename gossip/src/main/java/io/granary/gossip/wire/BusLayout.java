package io.granary.gossip.wire;

import io.granary.gossip.Intact;
import java.util.List;

/** The offsets and size limits of the fields in a bus frame (Redis: {@code clusterMsg} in cluster_legacy.h). */
final class BusLayout {

    /** "RCmb". */
    static final int SIGNATURE = 0x52436d62;

    static final int VERSION = 1;

    static final int TOTAL_LENGTH_AT = 4;
    static final int VERSION_AT = 8;
    static final int PORT_AT = 10;
    static final int TYPE_AT = 12;
    static final int COUNT_AT = 14;
    static final int CURRENT_EPOCH_AT = 16;
    static final int CONFIG_EPOCH_AT = 24;
    static final int OFFSET_AT = 32;
    static final int SENDER_AT = 40;
    static final int SLOTS_AT = 80;
    static final int PRIMARY_AT = 2128;
    static final int IP_AT = 2168;
    static final int EXTENSIONS_AT = 2214;
    static final int STAMP_AT = 2216;
    static final int BOOT_AT = STAMP_AT + 2;
    static final int SEQUENCE_AT = STAMP_AT + 10;
    static final int ANSWERED_AT = STAMP_AT + 18;
    static final int PLEDGE_AT = STAMP_AT + 26;
    static final int STAMP_VERSION_AT = STAMP_AT + 28;
    static final int STAMP_FLAGS_AT = STAMP_AT + 29;
    static final int SECOND_PORT_AT = 2246;
    static final int BUS_PORT_AT = 2248;
    static final int FLAGS_AT = 2250;
    static final int STATE_AT = 2252;
    static final int MESSAGE_FLAGS_AT = 2253;

    /**
     * The last two of three bytes of message flags, of which Redis and Valkey use the first. The lowest four bits are Granary's own flags.
     * The others are 1 plus the config epoch minus the epoch of the sender's history; 0 if that is not known or does not fit.
     */
    static final int OWN_FLAGS_AT = 2254;

    static final int OWN_FLAGS_MASK = 0xf;
    static final int OWN_MESSAGE_FLAGS_SHIFT = 16;
    static final int HISTORY_AGE_SHIFT = 4;
    static final int HISTORY_AGE_LIMIT = 0xfff;

    /** The length of the fixed header. */
    static final int HEADER_BYTES = 2256;

    /** A flag in the type field: the header is Valkey's short one, which ends after the type. Only published messages have it. */
    static final int SHORT_HEADER = 0x8000;

    static final int SHORT_HEADER_BYTES = 16;

    static final int IP_BYTES = 46;

    /**
     * "Gr" marks Granary's stamp, which fills all thirty bytes that Redis leaves unused: mark (2 bytes), boot (8), sequence
     * (8), answered (8), pledge in ms (2), version (1), flags (1). A newer version may only add flags.
     */
    static final int STAMP_MARK = 0x4772;

    static final int STAMP_VERSION = 3;

    /** This version and each later one stand for a further message flag: the sender extends pledges. */
    static final int STAMP_VERSION_EXTENDING_PLEDGES = 4;

    static final int STAMP_BEHIND = 1;

    static final int STAMP_STANDING = 2;

    static final int STAMP_SURE = 4;


    /** The four highest flags of the stamp are further message flags. */
    static final int STAMP_MESSAGE_FLAGS_MASK = 0xf0;

    static final int STAMP_MESSAGE_FLAGS_SHIFT = 18;

    static final int GOSSIP_BYTES = 104;

    /**
     * The election that contests the node, in two bytes of a gossip entry that Redis leaves zero. The value is 0 for none.
     * Otherwise it is 1 plus the number of epochs between that election and the sender's current epoch.
     */
    static final int CONTESTED_AT = 102;

    static final int CONTESTED_LIMIT = 0xffff;
    static final int UPDATE_BYTES = 2096;
    static final int PUBLISH_BYTES = 8;
    static final int MODULE_BYTES = 13;
    static final int EXTENSION_HEADER_BYTES = 8;

    static final int HOSTNAME = 0;
    static final int HUMAN_NAME = 1;
    static final int FORGOTTEN_NODE = 2;
    static final int SHARD_ID = 3;

    /** Valkey sends these from version 8.0 on. Redis 8 has the first number for a secret of 40 bytes, which is no address. */
    static final int CLIENT_IPV4 = 4;

    static final int CLIENT_IPV6 = 5;
    static final int CLIENT_IPV4_BYTES = 16;

    /** Valkey sends these from version 9.0 on. Each contains a port in two bytes. */
    static final int CLIENT_PORT = 6;

    static final int CLIENT_TLS_PORT = 7;

    /** Valkey sends it from version 9.1 on. */
    static final int ZONE = 8;

    /**
     * "Gr". Redis and Valkey number their extensions from 0, so this number does not collide with theirs. They skip unknown
     * extensions.
     */
    static final int GRANTED = 0x4772;

    /** The extension contains {@code replica-priority} in four bytes. */
    static final int PRIORITY = 0x4790;

    /** The extension contains a time in milliseconds in two bytes. */
    static final int REMAINING_PLEDGES = 0x4798;

    /** "Gs". The extension contains the length of the text, and the text. */
    static final int EVENT_INTEREST = 0x4773;

    /** "Gt". The extension contains the length of the text, and the text. */
    static final int SHARED_VERSION = 0x4774;

    /** The extension contains the length of a name, and the name. */
    static final int MACHINE = 0x47a0;

    /** The extension contains a node ID. */
    static final int SHARD_MEMBER = 0x477e;

    /** The extension contains an epoch in 8 bytes. */
    static final int HISTORY_EPOCH = 0x477f;

    /** The extension contains a digest of 8 bytes. */
    static final int VOTING_SHARDS = 0x4780;

    /** The extension contains fingerprints of 8 bytes each. */
    static final int KNOWN_CLAIMS = 0x4781;
    /** Each of these contains the length of a {@link VotersText}, and the text. */
    static final int KNOWN_VOTERS = 0x4783;
    static final int VOTER_MESSAGE = 0x4784;
    /** The extension contains a node ID and a shard ID. */
    static final int SHARD_OF = 0x4788;
    /** The extension is empty. */
    static final int VOUCHED = 0x4789;

    /**
     * The extension contains two {@link RecordsText}s, each after its length: the record and its exclusions. Release 0.7 sends and reads
     * only the first.
     */
    static final int IN_SYNC_RECORD = 0x478a;

    /** The extension contains a term in 8 bytes. */
    static final int FENCE = 0x478b;

    /** The extension contains a shard ID, a term and an offset in 8 bytes each, and an index of {@link #INTACT_CODES} in one. */
    static final int COPY = 0x478c;
    static final int COPY_BYTES = 57;
    static final List<Intact> INTACT_CODES = List.of(Intact.NO, Intact.RESTARTED, Intact.YES);

    /** The extension contains a shard ID, an epoch in 8 bytes, and slots as in the header. */
    static final int RETURNED_CLAIM = 0x4782;

    static final int RETURNED_SLOTS_AT = 48;
    static final int RETURNED_CLAIM_BYTES = RETURNED_SLOTS_AT + 2048;

    static final int FORGOTTEN_NODE_BYTES = 48;
    static final int SHARD_ID_BYTES = 40;

    /** A grant contains three IDs of 40 bytes (holder, job, target), the epoch in 8 bytes, and the slots as in the header. */
    static final int GRANTED_EPOCH_AT = 120;

    static final int GRANTED_SLOTS_AT = 128;
    static final int GRANTED_BYTES = GRANTED_SLOTS_AT + 2048;

    /** A hostname has fewer characters than this. */
    static final int HOSTNAME_LIMIT = 256;

    /** The greatest number of gossip entries in a frame. A cluster has up to about 1,000 nodes. */
    static final int GOSSIP_LIMIT = 1100;

    static final int EXTENSIONS_LIMIT = 64 * 1024;

    static final int HEARTBEAT_LIMIT = HEADER_BYTES + GOSSIP_LIMIT * GOSSIP_BYTES + EXTENSIONS_LIMIT;

    /** The greatest length of a frame of an unknown type, which is skipped. */
    static final int UNKNOWN_LIMIT = 64 * 1024;

    private BusLayout() {}

    static int aligned(int bytes) {
        return (bytes + 7) & ~7;
    }
}
