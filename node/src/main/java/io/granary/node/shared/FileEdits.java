package io.granary.node.shared;

import io.granary.node.acl.BadRuleException;
import io.granary.node.acl.PasswordHash;
import io.granary.node.acl.Role;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.config.ConfigLine;
import io.granary.node.config.Configuration;
import io.granary.node.config.Origins;
import io.granary.node.log.NodeLog;
import io.granary.node.network.Login;
import io.granary.node.process.StartFailure;
import io.granary.node.shared.SharedState.Change;
import io.granary.node.system.Clock;
import io.granary.node.system.Digest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the users, roles and settings that the operator has edited in the files or arguments of this node, and records them for the
 * cluster when the node starts. A line that is unchanged never overrides the document.
 *
 * <p>The node keeps a fingerprint of each line as it has last read or written it. A line with another fingerprint is an edit. Its stamp is
 * the time of the edit, so it loses against later changes, also those that the node has missed. This also keeps out what another node has
 * saved in a common file before such a change.
 */
final class FileEdits implements Origins.Listener {

    /** The kind of the fingerprint that says where the users are declared. */
    private static final String SOURCE = "source";

    private final Configuration configuration;
    private final SharedFile file;
    private final SharedState state;
    private final Clock clock;
    private final NodeLog log;
    private final Runnable onChange;
    /** By {@link SharedEntry#key}. The stamp says when the files had this line. Guarded by this object. */
    private final Map<String, SharedEntry> fingerprints = new HashMap<>();
    /** What the file of the fingerprints contains. Changed under the monitor of {@link #file}. */
    private volatile Set<SharedEntry> stored = Set.of();

    // only for the thread that starts the node
    /** The fingerprints that the last process has left. */
    private SharedDocument former = SharedDocument.EMPTY;
    /** Edits of settings that wait until the node knows whether it belongs to a standby. */
    private final List<Edit> travelling = new ArrayList<>();
    private @Nullable Edit password;

    /** @param content empty for a line that was removed */
    private record Edit(SharedKind kind, String name, List<String> content, long timeMs) {}

    /** @param onChange called when there is something to {@link #store} */
    FileEdits(Configuration configuration, SharedFile file, SharedState state, Clock clock, NodeLog log, Runnable onChange) {
        this.configuration = configuration;
        this.file = file;
        this.state = state;
        this.clock = clock;
        this.log = log;
        this.onChange = onChange;
    }

    /** Reads the former fingerprints, and takes the present ones. The settings must still have the values of the files. */
    void read() {
        try {
            former = file.fingerprints();
        } catch (StartFailure unusable) {
            log.warning("This start cannot tell which lines of the configuration were edited. " + unusable.getMessage());
        }
        declaredSettings().forEach(name -> note(SharedKind.SETTING.word(), name, List.of(value(name)), List.of()));
        note(SOURCE, configuration.path("aclfile") == null ? "configuration" : "aclfile", List.of(), List.of());
        configuration.origins().listen(this);
    }

    private List<String> declaredSettings() {
        return SharedDirectives.OF_CLUSTER.stream().filter(configuration.origins()::isDeclared).sorted().toList();
    }

    private String value(String setting) {
        return Objects.requireNonNull(configuration.rawValue(setting));
    }

    // ---- fingerprints

    /** @param others further fingerprints that do not count as an edit */
    private synchronized void note(String kind, String name, List<String> words, List<String> others) {
        String line = Stream.concat(Stream.of(kind, name), words.stream()).map(ConfigLine::quoted).collect(Collectors.joining(" "));
        String fingerprint = Digest.SHA_256.hex(line.getBytes(StandardCharsets.ISO_8859_1));
        put(new SharedEntry(kind, name, now(), Stream.concat(others.stream(), Stream.of(fingerprint)).distinct().toList()));
    }

    private synchronized void put(SharedEntry fingerprint) {
        fingerprints.put(fingerprint.key(), fingerprint);
    }

    private Stamp now() {
        return new Stamp(state.document().nextTimeMs(clock.unixMs()), 0);
    }

    private synchronized SharedDocument present() {
        return SharedDocument.of(fingerprints.values());
    }

    private static boolean isOfAcl(SharedEntry entry) {
        return entry.is(SharedKind.USER) || entry.is(SharedKind.ROLE);
    }

    @Override
    public synchronized void aclLines(List<List<String>> lines) {
        fingerprints.values().removeIf(FileEdits::isOfAcl);
        lines.forEach(words -> note(words.get(0), words.get(1), words.subList(2, words.size()), List.of()));
        onChange.run();
    }

    /** ACL LOAD has recorded its changes. Each further edit is later than they are. */
    synchronized void aclLoaded() {
        Stamp now = now();
        fingerprints.replaceAll((_, entry) -> isOfAcl(entry) ? new SharedEntry(entry.kind(), entry.name(), now, entry.content()) : entry);
    }

    @Override
    public synchronized void rewritten(String setting, String value, boolean decisive) {
        if (SharedDirectives.areShared(setting)) {
            SharedEntry known = fingerprints.get(SharedEntry.key(SharedKind.SETTING.word(), setting));
            note(SharedKind.SETTING.word(), setting, List.of(value), decisive || known == null ? List.of() : known.content().subList(0, 1));
            onChange.run();
        }
    }

    synchronized boolean isUnsaved() {
        return !stored.equals(Set.copyOf(fingerprints.values()));
    }

    /** Stores the document and then the fingerprints, so that the next start finds an edit again that a crash has lost. */
    void store() throws IOException {
        synchronized (file) {
            Set<SharedEntry> latest;
            synchronized (this) {
                latest = Set.copyOf(fingerprints.values());
            }
            state.store();
            if (!latest.equals(stored)) {
                file.writeFingerprints(SharedDocument.of(latest));
                stored = latest;
            }
        }
    }

    // ---- edits

    /**
     * The edit of a line; null if it is unchanged. Without former fingerprints, each line is an edit that is older than all changes.
     *
     * @param now the present fingerprints
     * @param files those that have or had the line. Without any, the time of this start counts
     */
    private @Nullable Edit edit(SharedDocument now, SharedKind kind, String name, List<String> content, List<Path> files) {
        SharedEntry before = former.find(kind, name);
        SharedEntry line = now.find(kind, name);
        if (before != null && line != null && before.content().containsAll(line.content())) {
            return null;
        }
        long timeMs = files.stream().mapToLong(this::modifiedMs).max().orElseGet(() -> now().timeMs());
        // a copied file may keep an old time
        return new Edit(kind, name, content, former.isEmpty() ? 0 : Math.max(timeMs, before == null ? 0 : before.stamp().timeMs()));
    }

    private long modifiedMs(Path path) {
        try {
            return Math.min(Files.getLastModifiedTime(path).toMillis(), clock.unixMs());
        } catch (IOException _) {
            // a pipe that the launcher has read
            return clock.unixMs();
        }
    }

    /** Whether the document has another value. What it does not have comes from the files of each node. */
    private boolean differs(Edit edit) {
        SharedEntry entry = state.document().find(edit.kind, edit.name);
        return entry != null && !edit.content.equals(
                edit.kind == SharedKind.SETTING ? entry.content().stream().limit(1).toList() : entry.content());
    }

    /** Records an edit unless the document has a later change, and returns whether it has done so. */
    private boolean record(Edit edit) {
        boolean wins = wins(edit);
        if (wins) {
            state.record(edit.kind, List.of(new Change(edit.name, edit.content)), edit.timeMs);
        }
        return wins;
    }

    /** Decides whether an edit is later than the change in the document, and logs the outcome. */
    private boolean wins(Edit edit) {
        SharedEntry entry = state.document().find(edit.kind, edit.name);
        if (edit.timeMs <= (entry == null ? 0 : entry.stamp().timeMs())) {
            if (differs(edit)) {
                overridden(edit);
            }
            return false;
        }
        log.notice("The " + describe(edit) + " was edited in the configuration of this node, and changes in the whole cluster");
        return true;
    }

    private void overridden(Edit edit) {
        log.warning("The shared state overrides the " + describe(edit) + " in the configuration of this node. Change it with "
                + (edit.kind == SharedKind.SETTING ? "CONFIG SET" : "an ACL command"));
    }

    private static String describe(Edit edit) {
        return edit.kind.word() + " " + ConfigLine.quoted(edit.name);
    }

    /** Records the edited settings, before the node takes those of the document. A line that was removed changes nothing. */
    void recordSettings() {
        SharedDocument now = present();
        boolean follows = !state.document().contents(SharedKind.FOLLOWING).isEmpty();
        Map<String, Edit> logins = new TreeMap<>();
        for (String name : declaredSettings()) {
            Edit edit = edit(now, SharedKind.SETTING, name, List.of(value(name)), configuration.origins().files(name));
            if (edit != null && ClusterKeys.LOGIN_SETTINGS.contains(name)) {
                logins.put(name, edit);
            } else if (edit != null && differs(edit)) {
                if (follows && TravellingNames.SETTINGS.contains(name)) {
                    travelling.add(edit);
                } else {
                    record(edit);
                }
            }
        }
        password = logins.get(SharedSettings.REQUIRED);
        if (!former.isEmpty() && isRotating()) {
            postpone(logins.values().stream().filter(edit -> differs(edit) || edit.equals(password)).toList());
        } else if (logins.values().stream().anyMatch(this::differs)) {
            recordLogins(logins);
        }
    }

    /** Whether the shared password is {@code previous-password}. Nodes that have not been restarted yet would no longer accept it. */
    private boolean isRotating() {
        String previous = value("previous-password");
        SharedEntry user = state.document().find(SharedKind.USER, Users.DEFAULT);
        return !previous.isEmpty() && (previous.equals(shared(SharedSettings.PASSWORD, ""))
                || previous.equals(shared(SharedSettings.REQUIRED, ""))
                || (user != null && String.join(" ", user.content()).contains(PasswordHash.of(previous))));
    }

    /** Leaves edits to the first start without {@code previous-password}. */
    private synchronized void postpone(List<Edit> edits) {
        password = null;
        for (Edit edit : edits) {
            overridden(edit);
            SharedEntry before = former.find(edit.kind, edit.name);
            put(before != null ? before : new SharedEntry(edit.kind.word(), edit.name, new Stamp(0, 0), List.of("none")));
        }
    }

    private String shared(String setting, String otherwise) {
        SharedEntry entry = state.document().find(SharedKind.SETTING, setting);
        return entry == null || entry.isDeleted() ? otherwise : entry.content().getFirst();
    }

    private Login sharedLogin() {
        return new Login(shared(SharedSettings.USER, value(SharedSettings.USER)),
                shared(SharedSettings.PASSWORD, value(SharedSettings.PASSWORD)));
    }

    /** Records these together, also those that the document lacks, so that the other nodes can log in to each other afterwards. */
    private void recordLogins(Map<String, Edit> edits) {
        SharedEntry entry = state.document().find(SharedKind.SETTING, SharedSettings.PASSWORD);
        Login before = sharedLogin();
        List<Login> formerLogins = new ArrayList<>(List.of(before));
        if (entry == null) {
            formerLogins.add(new Login(before.user(), shared(SharedSettings.REQUIRED, "")));
        }
        formerLogins.addAll(FormerLogins.in(entry));
        long timeMs = 0;
        for (Edit edit : edits.values()) {
            if ((differs(edit) || state.document().find(edit.kind, edit.name) == null) && record(edit)
                    && !edit.name.equals(SharedSettings.REQUIRED)) {
                timeMs = Math.max(timeMs, edit.timeMs);
            }
        }
        if (timeMs > 0) {
            Change change = new Change(SharedSettings.PASSWORD, FormerLogins.content(sharedLogin(), formerLogins));
            state.record(SharedKind.SETTING, List.of(change), Math.max(timeMs, entry == null ? 0 : entry.stamp().timeMs()) + 1);
        }
    }

    /** Records the edits that {@link #recordSettings} has held back. The node applies them when it has loaded its data. */
    void recordTravellingSettings(TravellingNames names) {
        for (Edit edit : travelling) {
            if (isOwn(edit, names)) {
                record(edit);
            }
        }
    }

    private boolean isOwn(Edit edit, TravellingNames names) {
        if (!names.isOwn(edit.kind, edit.name)) {
            log.warning("The edit of the " + describe(edit) + " has no effect, because this site gets it from the active site");
            return false;
        }
        return true;
    }

    /** Records the edited users and roles. They must still be as the files declare them. */
    void recordUsers(Users users, TravellingNames names) {
        SharedDocument now = present();
        // a node that was started without its ACL file must not delete the users of the cluster
        boolean sameSource = former.entries().stream().anyMatch(entry -> entry.kind().equals(SOURCE) && now.has(entry));
        Path aclFile = configuration.path("aclfile");
        Set<String> heldRoles = new TreeSet<>();
        for (SharedKind kind : List.of(SharedKind.USER, SharedKind.ROLE)) {
            Set<String> declared = new TreeSet<>(now.contents(kind).keySet());
            if (sameSource) {
                declared.addAll(former.contents(kind).keySet());
            }
            Map<Change, Long> timesMs = new LinkedHashMap<>();
            for (String name : declared) {
                Edit edit = edit(now, kind, name, content(users, kind, name),
                        aclFile != null ? List.of(aclFile) : configuration.origins().files(SharedEntry.key(kind.word(), name)));
                boolean ofUser = kind == SharedKind.USER;
                // the other nodes may not have the role that an edited user holds
                boolean needed = !ofUser && heldRoles.contains(name) && state.document().find(kind, name) == null;
                if (edit == null || (ofUser && name.equals(SharedUsers.PAIR)) || !(needed || differs(edit))) {
                    continue;
                }
                if (ofUser && name.equals(Users.DEFAULT) && now.find(kind, name) == null && users.openToAll()) {
                    // a missing line must not open the cluster to everybody
                    overridden(edit);
                } else if (isOwn(edit, names) && wins(edit)) {
                    timesMs.put(new Change(name, edit.content), edit.timeMs);
                    if (ofUser) {
                        heldRoles.addAll(Role.namesIn(String.join(" ", edit.content)));
                    }
                }
            }
            state.record(kind, timesMs.keySet(), change -> Objects.requireNonNull(timesMs.get(change)));
        }
        if (password != null && now.find(SharedKind.USER, Users.DEFAULT) == null) {
            recordPassword(users, password);
        }
    }

    private static List<String> content(Users users, SharedKind kind, String name) {
        if (kind == SharedKind.ROLE) {
            return SharedUsers.content(users.definedRole(name));
        }
        User user = users.find(name);
        return user == null ? List.of() : user.rules().parts();
    }

    /** Gives the shared default user the edited {@code requirepass}, as CONFIG SET does. The files have no line for this user. */
    private void recordPassword(Users users, Edit edit) {
        SharedEntry entry = state.document().find(SharedKind.USER, Users.DEFAULT);
        if (entry == null || entry.isDeleted() || !edit.content.equals(List.of(value(edit.name)))) {
            return;
        }
        try {
            users.replace(Users.DEFAULT, String.join(" ", entry.content()));
        } catch (BadRuleException _) {
            // the user keeps the rules of the files, and SharedUsers reports the refusal
            return;
        }
        users.requirePassword(edit.content.getFirst());
        Edit ofUser = new Edit(SharedKind.USER, Users.DEFAULT, users.defaultUser().rules().parts(), edit.timeMs);
        if (differs(ofUser)) {
            record(ofUser);
        }
    }
}
