package io.granary.node.shared;

import io.granary.node.acl.AclName;
import io.granary.node.config.QuorumLines;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The shared users and settings of a cluster as a backup keeps them, in the text format of {@link DocumentText}. Of passwords there are
 * only hashes, because the settings with the passwords of the nodes are left out. So are those that turn off the protection of a cluster
 * without a password: a new one would let everybody in. Functions are left out, too: they are part of the data. Each character of a text
 * stands for a byte.
 */
public final class SavedState {

    /** The state of a cluster in which nothing was changed. */
    public static final SavedState EMPTY = new SavedState(SharedDocument.EMPTY);

    private static final Set<SharedKind> SAVED = Set.of(
            SharedKind.USER, SharedKind.ROLE, SharedKind.INDEX, SharedKind.ALIAS, SharedKind.SYNONYMS, SharedKind.DICTIONARY);

    /** What protects the cluster, and when it was backed up, does not come from a backup. */
    private static final Set<String> NOT_SAVED = Set.of("protected-mode", "protected-peers", "last-backup");

    private final SharedDocument document;

    private SavedState(SharedDocument document) {
        this.document = document;
    }

    /**
     * Reads the reply of CLUSTER SHARED, or the file of a backup.
     *
     * @throws IOException that says what is wrong with the text
     */
    public static SavedState parse(byte[] text) throws IOException {
        try {
            return of(DocumentText.parse(text));
        } catch (MalformedDocumentException problem) {
            throw new IOException(problem.getMessage(), problem);
        }
    }

    /**
     * Reads what a node of this machine has on its disk, whether it runs or not.
     *
     * @param nodesFile the {@code cluster-config-file} of the node
     */
    public static SavedState ofNode(Path nodesFile) throws IOException {
        try {
            return of(new SharedFile(new FileDisk(), nodesFile).read().document());
        } catch (StartFailure problem) {
            throw new IOException(problem.getMessage(), problem);
        }
    }

    private static SavedState of(SharedDocument all) {
        return new SavedState(all.ofNoCluster().only(SavedState::isSaved));
    }

    private static boolean isSaved(SharedEntry entry) {
        // an old password would cut the standby off, and another cluster must not let the pair in
        if (entry.is(SharedKind.USER) && entry.name().equals(SharedUsers.PAIR)) {
            return false;
        }
        return SAVED.stream().anyMatch(entry::is)
                || (entry.is(SharedKind.SETTING) && !ClusterKeys.LOGIN_SETTINGS.contains(entry.name())
                && !NOT_SAVED.contains(entry.name()));
    }

    /** The file for a backup. */
    public byte[] toBytes() {
        return DocumentText.of(document);
    }

    /** The latest of both states, for each user and setting. */
    public SavedState merge(SavedState other) {
        return new SavedState(document.merge(other.document));
    }

    /** Whether both states are equal. */
    public boolean matches(SavedState other) {
        return document.version().equals(other.document.version());
    }

    /** The rules of the users, as ACL LIST shows them behind the name. */
    public Map<String, String> users() {
        return contents(SharedKind.USER);
    }

    /** The rules of the roles, likewise. */
    public Map<String, String> roles() {
        return contents(SharedKind.ROLE);
    }

    /** The values of the settings, as CONFIG GET shows them. */
    public Map<String, String> settings() {
        Map<String, String> settings = contents(SharedKind.SETTING);
        // a backup of release 0.7 may have these, but the promise is no part of a backup
        settings.keySet().removeAll(QuorumLines.NAMES);
        // nor does CONFIG SET take this directive of that release
        settings.remove("pop-delivery");
        return settings;
    }

    /** The search indexes that cover the cluster: the arguments of FT.CREATE behind the name. */
    public Map<String, List<String>> indexes() {
        return document.contents(SharedKind.INDEX);
    }

    /** The names of these indexes by their aliases. */
    public Map<String, String> aliases() {
        return contents(SharedKind.ALIAS);
    }

    /** The synonyms of these indexes: the name of a group and a word, then the next group and word, and so on. */
    public Map<String, List<String>> synonyms() {
        return document.contents(SharedKind.SYNONYMS);
    }

    /** The words of the dictionaries for FT.SPELLCHECK. */
    public Map<String, List<String>> dictionaries() {
        return document.contents(SharedKind.DICTIONARY);
    }

    private Map<String, String> contents(SharedKind kind) {
        Map<String, String> contents = new TreeMap<>();
        document.contents(kind).forEach((name, content) -> contents.put(name, String.join(" ", content)));
        return contents;
    }

    /** Whether a user or role was changed or deleted in the cluster. */
    public boolean hasChanged(AclName name) {
        return document.find(SharedKind.of(name), name.name()) != null;
    }

    /** Whether a setting was changed in the cluster. */
    public boolean hasChangedSetting(String name) {
        return document.find(SharedKind.SETTING, name) != null;
    }
}
