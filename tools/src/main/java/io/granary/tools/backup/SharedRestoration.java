package io.granary.tools.backup;

import static io.granary.node.config.Latin1.bytes;

import io.granary.modules.search.schema.VamanaOptions;
import io.granary.node.acl.AclName;
import io.granary.node.acl.Role;
import io.granary.node.acl.Users;
import io.granary.node.config.Latin1;
import io.granary.node.shared.SavedState;
import io.granary.node.shared.SharedValue;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.ShownName;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Gives a cluster the users, settings and search indexes of a backup, with the commands that an operator would use on one node. The nodes
 * share the changes. Users that can log in to the cluster already stay as they are, and so do settings that were changed there, unless the
 * operator allows to replace them. The user with which the nodes log in to each other always stays, and so does the user of this
 * connection, with their roles: otherwise a restoration could lock out both.
 */
public final class SharedRestoration {

    /** The rule {@code reset} is only for users. */
    private static final String RESET_OF_ROLE = "clearselectors resetkeys resetchannels alldbs -@all";
    private static final String SETTING = "setting ";
    private static final String INDEX = "index ";

    private final SavedState saved;
    private final boolean replace;
    private final int standaloneServer;
    private final Set<AclName> users = new HashSet<>();
    private final Set<String> settings = new TreeSet<>();
    private final List<String> restored = new ArrayList<>();
    private final List<String> present = new ArrayList<>();
    private final List<String> logins = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private boolean lacksIndexes;

    /**
     * @param replace whether to replace users and settings of the cluster
     * @param standaloneServer {@link KeyChoice#standaloneServer}: the indexes go where their documents have gone
     */
    public SharedRestoration(SavedState saved, boolean replace, int standaloneServer) {
        this.standaloneServer = standaloneServer;
        this.saved = saved;
        this.replace = replace;
    }

    /** Applies the state, and waits until all nodes have it. It can be repeated after an interruption. */
    public void run(Survey cluster, Access access, Arrival arrival) throws IOException {
        List<Address> nodes = cluster.answeringAddresses();
        if (!((saved.indexes().isEmpty() && saved.dictionaries().isEmpty()) || nodes.isEmpty())) {
            restoreIndexes(cluster, access);
            lacksIndexes = !problems.isEmpty();
        }
        SharedReading reading = SharedReading.of(nodes, access);
        SavedState known = reading.state();
        Address node = reading.source();
        if (known == null || node == null) {
            if (hasUsers() || !saved.settings().isEmpty()) {
                problems.add("the users and settings of the backup are not restored: "
                        + (reading.problem() == null ? "the nodes of this cluster do not share them (cluster-shared)" : reading.problem()));
            }
            return;
        }
        try (Connection connection = Connection.open(node, access)) {
            Set<String> parts = Set.of(connection.setting("cluster-shared").split(" "));
            if (parts.contains("users")) {
                restoreUsers(connection, known, access);
            } else if (hasUsers()) {
                problems.add("the users of the backup are not restored: the nodes of this cluster do not share theirs (cluster-shared)");
            }
            if (parts.contains("settings")) {
                restoreSettings(connection, known);
            } else if (!saved.settings().isEmpty()) {
                problems.add("the settings of the backup are not restored: the nodes of this cluster do not share theirs (cluster-shared)");
            }
        }
        if (!restored.isEmpty()) {
            problems.addAll(arrival.awaitShared(nodes, node, users, settings));
        }
    }

    /** The nodes share the indexes of the cluster in any case, and fill them from their keys. A standalone server has its own. */
    private void restoreIndexes(Survey cluster, Access access) throws IOException {
        boolean standalone = standaloneServer != KeyChoice.SAME_PLACE;
        NodeReport node = cluster.answering().stream()
                .filter(each -> !standalone || each.slots().contains(StandaloneDatabases.slotOfServer(standaloneServer))).findFirst()
                .orElseThrow(() -> new IOException("the owner of the standalone server does not answer"));
        try (Connection connection = Connection.open(node.address(), access)) {
            if (standalone) {
                connection.useStandaloneServer(standaloneServer, access);
            }
            Set<String> there = new HashSet<>();
            connection.call("FT._LIST").items().forEach(name -> there.add(name.text()));
            for (Map.Entry<String, List<String>> index : saved.indexes().entrySet()) {
                if (!there.contains(index.getKey())) {
                    List<Object> command = new ArrayList<>(List.of("FT.CREATE", bytes(index.getKey())));
                    VamanaOptions.relevant(index.getValue()).forEach(argument -> command.add(bytes(argument)));
                    change(connection, INDEX + ShownName.of(index.getKey()), command);
                }
            }
            for (Map.Entry<String, List<String>> synonyms : saved.synonyms().entrySet()) {
                if (!there.contains(synonyms.getKey())) {
                    restoreSynonyms(connection, synonyms.getKey(), synonyms.getValue());
                }
            }
            for (Map.Entry<String, List<String>> dictionary : saved.dictionaries().entrySet()) {
                List<Object> command = new ArrayList<>(List.of("FT.DICTADD", bytes(dictionary.getKey())));
                dictionary.getValue().forEach(word -> command.add(bytes(word)));
                change(connection, "dictionary " + ShownName.of(dictionary.getKey()), command);
            }
            for (Map.Entry<String, String> alias : saved.aliases().entrySet()) {
                if (!there.contains(alias.getValue())) {
                    change(connection, "alias " + ShownName.of(alias.getKey()),
                            List.of("FT.ALIASADD", bytes(alias.getKey()), bytes(alias.getValue())));
                }
            }
        } catch (ErrorReply refusal) {
            problems.add("the search indexes of the backup are not restored: " + refusal.getMessage());
        }
    }

    /** @param pairs the name of a group and a word, then the next group and word, and so on */
    private void restoreSynonyms(Connection connection, String index, List<String> pairs) throws IOException {
        Map<String, List<Object>> words = new LinkedHashMap<>();
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            words.computeIfAbsent(pairs.get(i), group -> new ArrayList<>(List.of("FT.SYNUPDATE", bytes(index), bytes(group))))
                    .add(bytes(pairs.get(i + 1)));
        }
        for (Map.Entry<String, List<Object>> group : words.entrySet()) {
            change(connection, "synonyms " + ShownName.of(group.getKey()) + " of " + ShownName.of(index), group.getValue());
        }
    }

    private boolean hasUsers() {
        return !saved.users().isEmpty() || !saved.roles().isEmpty();
    }

    /** Roles come first, because a user can only be given one that exists. */
    private void restoreUsers(Connection connection, SavedState known, Access access) throws IOException {
        Map<AclName, String> there = new HashMap<>();
        for (Frame line : connection.call("ACL", "LIST").items()) {
            there.put(AclName.ofLine(line.text()), line.text().split(" ", 3)[2]);
        }
        Set<AclName> needed = new HashSet<>();
        for (String login : logins(connection, access)) {
            needed.add(AclName.ofUser(login));
            Role.namesIn(there.getOrDefault(AclName.ofUser(login), "")).forEach(role -> needed.add(AclName.ofRole(role)));
        }
        Map<AclName, String> wanted = new LinkedHashMap<>();
        saved.roles().forEach((name, rules) -> wanted.put(AclName.ofRole(name), rules));
        saved.users().forEach((name, rules) -> wanted.put(AclName.ofUser(name), rules));
        for (Map.Entry<AclName, String> entry : wanted.entrySet()) {
            AclName name = entry.getKey();
            String item = name.keyword() + " " + ShownName.of(name.name());
            if (entry.getValue().equals(there.get(name))) {
                continue;
            }
            if (needed.contains(name)) {
                logins.add(item);
            } else if (!replace && (there.containsKey(name) || known.hasChanged(name))) {
                present.add(item);
            } else {
                List<Object> command = new ArrayList<>(List.of("ACL", name.isRole() ? "SETROLE" : "SETUSER", bytes(name.name())));
                for (String rule : ((name.isRole() ? RESET_OF_ROLE : "reset") + " " + entry.getValue()).split(" ")) {
                    command.add(bytes(rule));
                }
                users.add(name);
                change(connection, item, command);
            }
        }
    }

    /** The users with which this tool and the nodes log in. */
    private static Set<String> logins(Connection connection, Access access) throws IOException {
        Set<String> logins = new HashSet<>();
        logins.add(access.user() == null ? Users.DEFAULT : Latin1.ofUtf8(access.user()));
        String nodes = connection.setting("masteruser");
        logins.add(nodes.isEmpty() ? Users.DEFAULT : nodes);
        return logins;
    }

    private void restoreSettings(Connection connection, SavedState known) throws IOException {
        for (Map.Entry<String, String> setting : saved.settings().entrySet()) {
            String name = setting.getKey();
            String value = connection.setting(name);
            if (value.equals(setting.getValue())) {
                continue;
            }
            if (!replace && known.hasChangedSetting(name)) {
                present.add(SETTING + name);
            } else {
                settings.add(name);
                change(connection, SETTING + name,
                        List.of("CONFIG", "SET", name, bytes(SharedValue.change(name, value, setting.getValue()))));
            }
        }
    }

    private void change(Connection connection, String item, List<Object> command) throws IOException {
        try {
            connection.call(command.toArray());
            restored.add(item);
        } catch (ErrorReply refusal) {
            problems.add(item + " is not restored: " + refusal.getMessage());
        }
    }

    /** What was restored, such as {@code user alice}. This does not include what was the same already. */
    public List<String> restored() {
        return restored;
    }

    /** What the cluster has in another form, and has kept. */
    public List<String> present() {
        return present;
    }

    /** The users with which the nodes or this tool log in, and their roles, if the backup has other rules for them. */
    public List<String> logins() {
        return logins;
    }

    /** Whether some of the {@link #problems} concern search indexes. */
    public boolean lacksIndexes() {
        return lacksIndexes;
    }

    /** What could not be restored, and why. */
    public List<String> problems() {
        return problems;
    }
}
