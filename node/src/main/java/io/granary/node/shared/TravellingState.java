package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.node.acl.Role;
import io.granary.node.acl.Users;
import io.granary.node.config.Configuration;
import io.granary.node.scripting.Functions;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The users, functions, indexes and settings that a standby gets from the active site of its pair ({@link TravellingNames}). A node of the
 * active site {@linkplain #export exports} them, also those that only its files declare. The runner of the standby {@linkplain #adopt
 * records} each difference as a change of its own.
 *
 * <p>The documents of two sites are never merged. A site that returns has changes that the active site has never seen, and their stamps may
 * be the later ones.
 */
public final class TravellingState {

    /** Each entry of the document wins against what a node has from its files. */
    private static final Stamp OF_FILES = new Stamp(0, 0);
    private static final String FIRST_EPOCH = "first-epoch";
    /** The standby stores a new first epoch after so many epochs of the active site. */
    private static final int EPOCH_STEP = 64;
    /** For the failovers and slot moves of a site that is cut off, and goes on writing. */
    private static final int EPOCH_MARGIN = 128;
    private static final int TRIES = 10;

    private final Sharing sharing;
    private final TravellingNames names;
    private final SharedFollowing following;
    private final Users users;
    private final Functions functions;
    private final Configuration configuration;
    private final Supplier<ClusterView> view;

    /** What some nodes of the active site have exported. */
    public static final class Exported {

        private final SharedDocument document;

        private Exported(SharedDocument document) {
            this.document = document;
        }

        /** Reads what {@link #export} has returned. */
        public static Exported parse(byte[] text) throws IOException {
            try {
                return new Exported(DocumentText.parse(text));
            } catch (MalformedDocumentException problem) {
                throw new IOException("the users, functions and settings of the active site cannot be used: " + problem.getMessage(),
                        problem);
            }
        }

        /** The latest of what two nodes of the same site have. */
        public Exported merge(Exported other) {
            return new Exported(document.with(other.document.entries()));
        }
    }

    TravellingState(
            Sharing sharing, TravellingNames names, SharedFollowing following, Users users, Functions functions,
            Configuration configuration, Supplier<ClusterView> view) {
        this.sharing = sharing;
        this.names = names;
        this.following = following;
        this.users = users;
        this.functions = functions;
        this.configuration = configuration;
        this.view = view;
    }

    /**
     * What this site adds to its config epochs in the versions of changes for a source. The database keeps the change with the higher
     * version, so a site that takes over has to begin above the other one.
     */
    public long firstEpoch() {
        return epoch(sharing.document());
    }

    private static long epoch(SharedDocument document) {
        SharedEntry entry = document.find(SharedKind.VERSIONS, FIRST_EPOCH);
        return entry == null || entry.isDeleted() ? 0 : Long.parseLong(entry.content().getFirst());
    }

    private long firstEpochOfStandby() {
        return Math.ceilDiv(firstEpoch() + view.get().currentEpoch() + EPOCH_MARGIN, EPOCH_STEP) * EPOCH_STEP;
    }

    /** Otherwise the document would not show all changes, or the node would not apply them. */
    private void requireAllShared() throws IOException {
        for (SharedKind kind : SharedKind.values()) {
            if (!sharing.shares(kind)) {
                throw new IOException("cluster-shared of node " + view.get().myself().address() + " lacks '" + kind.directive() + "'");
            }
        }
    }

    // ---- at the active site

    /** Changes if the {@link #export} of this process changes. Ask for it before the export. */
    public String version() {
        return sharing.document().version() + "-" + firstEpochOfStandby();
    }

    /** The entries that travel, in the format of {@link DocumentText}. They contain no password, only hashes. */
    public byte[] export() throws IOException {
        requireAllShared();
        long epoch = firstEpochOfStandby();
        return DocumentText.of(present(sharing.document()).with(List.of(
                new SharedEntry(SharedKind.VERSIONS.word(), FIRST_EPOCH, new Stamp(epoch, 0), List.of(Long.toString(epoch))))));
    }

    /** The entries that travel: those of a document, and what this node has beside them. */
    private SharedDocument present(SharedDocument document) {
        List<SharedEntry> all = new ArrayList<>();
        users.all().forEach(user -> all.add(new SharedEntry(SharedKind.USER.word(), user.name(), OF_FILES, user.rules().parts())));
        users.roles().forEach((name, role) -> all.add(ofFiles(SharedKind.ROLE, name, role.rules())));
        TravellingNames.SETTINGS.forEach(
                name -> all.add(ofFiles(SharedKind.SETTING, name, Objects.requireNonNull(configuration.rawValue(name)))));
        for (String library : functions.names()) {
            byte[] code = functions.code(library);
            if (code != null) {
                all.add(ofFiles(SharedKind.LIBRARY, library, new String(code, StandardCharsets.ISO_8859_1)));
            }
        }
        all.addAll(document.entries());
        return SharedDocument.of(all.stream().filter(this::travels).toList());
    }

    private static SharedEntry ofFiles(SharedKind kind, String name, String content) {
        return new SharedEntry(kind.word(), name, OF_FILES, List.of(content));
    }

    private boolean travels(SharedEntry entry) {
        SharedKind kind = SharedKind.of(entry.kind());
        return kind != null && names.contain(kind, entry.name());
    }

    // ---- at the standby

    /**
     * Gives this site what the active site has. The other nodes have it a moment later. Not for an event loop.
     *
     * @param follows whether this site still is the standby of that site
     * @return the kinds and names of the entries that have changed
     */
    public List<String> adopt(Exported theirs, BooleanSupplier follows) throws IOException {
        requireAllShared();
        for (int i = 0; i < TRIES; i++) {
            SharedDocument document = sharing.document();
            // If the document has a change from after a take-over, it also has the take-over.
            following.apply();
            if (!follows.getAsBoolean()) {
                throw new IOException("this site is no longer the standby");
            }
            List<SharedEntry> changes = differences(theirs.document, document);
            if (changes.isEmpty() || sharing.state().adopt(document, changes)) {
                if (!changes.isEmpty()) {
                    store();
                }
                requireEqualKeptRoles(theirs.document);
                return changes.stream().filter(this::travels).map(SharedEntry::key).toList();
            }
        }
        throw new IOException("the users, functions and settings of this site change all the time");
    }

    /** A user of the active site would otherwise have other permissions here, and a revocation would not arrive. */
    private void requireEqualKeptRoles(SharedDocument theirs) throws IOException {
        for (SharedEntry user : theirs.entries(SharedKind.USER)) {
            for (String name : Role.namesIn(String.join(" ", user.content()))) {
                SharedEntry wanted = theirs.find(SharedKind.ROLE, name);
                Role own = users.definedRole(name);
                if (names.isRoleOfSite(name) && own != null && wanted != null && !wanted.content().equals(List.of(own.rules()))) {
                    throw new IOException("the role '" + name + "' differs between the sites, and the standby keeps its version for "
                            + "default or masteruser. Give these users another role there");
                }
            }
        }
    }

    private void store() throws IOException {
        try {
            sharing.store();
        } catch (CommandException unsaved) {
            throw new IOException(unsaved.text(), unsaved);
        }
    }

    private List<SharedEntry> differences(SharedDocument theirs, SharedDocument document) {
        SharedDocument mine = present(document);
        List<SharedEntry> changes = new ArrayList<>();
        for (SharedKind kind : SharedKind.values()) {
            for (SharedEntry entry : theirs.entries(kind)) {
                if (travels(entry) && !names.isKept(kind, entry.name()) && !matches(kind, entry, mine.find(kind, entry.name()))) {
                    changes.add(entry);
                }
            }
            for (SharedEntry entry : mine.entries(kind)) {
                if (!theirs.has(entry) && !names.isKept(kind, entry.name()) && isSurplus(kind, entry)) {
                    changes.add(new SharedEntry(entry.kind(), entry.name(), OF_FILES, List.of()));
                }
            }
        }
        if (epoch(theirs) > epoch(document)) {
            changes.addAll(theirs.entries(SharedKind.VERSIONS));
        }
        return changes;
    }

    /** The other nodes may lack a user or library that this node has from its files. A setting always has a value. */
    private static boolean matches(SharedKind kind, SharedEntry wanted, @Nullable SharedEntry own) {
        if (own == null) {
            return wanted.isDeleted();
        }
        return own.content().equals(wanted.content()) && (kind == SharedKind.SETTING || !own.stamp().equals(OF_FILES));
    }

    /**
     * Whether an entry that the active site lacks has to go. The users and roles in the files of this site stay, as do settings of a
     * later version.
     */
    private static boolean isSurplus(SharedKind kind, SharedEntry own) {
        boolean ofAcl = kind == SharedKind.USER || kind == SharedKind.ROLE;
        return !own.isDeleted() && kind != SharedKind.SETTING && !(ofAcl && own.stamp().equals(OF_FILES));
    }
}
