package io.granary.node.acl;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All users and roles of a node. Any thread may read them. Changes run one after the other, and each takes effect completely or not at
 * all.
 *
 * <p>The rules of a user contain its roles, so that a check needs no lookup. A change of a role replaces the rules of all its users.
 *
 * <p>Another node can assign a role that this node lacks, or delete one that a user holds here. Such a role allows nothing, and is listed
 * while a user holds it. So each list of this node can be loaded again.
 */
public final class Users {

    /** The user of clients that have not logged in. It always exists. */
    public static final String DEFAULT = "default";

    private static final List<String> FULL_RIGHTS = List.of("+@all", "~*", "&*", "on", "nopass");

    private final Supplier<? extends CommandTable<?>> table;
    private final KnownCommands commands;
    private final KnownCommands commandsOfOthers;
    private final BooleanSupplier allChannels;
    /** In the order of their bytes. */
    private final Map<String, User> byName = new ConcurrentSkipListMap<>();
    /** The defined roles by their names. Guarded by this object. */
    private final Map<String, Role> roles = new HashMap<>();
    /** The passwords that files have named in plain text, by their hashes. */
    private final Map<String, String> declaredPasswords = new ConcurrentHashMap<>();
    private final AclLog log;
    private final User defaultUser;
    private volatile @Nullable UserListener listener;
    /** Not a part of the default user's rules, because files and the shared state would keep it after the rotation. */
    private volatile @Nullable String previousHash;

    /**
     * @param table       asked for when a rule names a command for the first time
     * @param allChannels whether new users may use all channels: {@code acl-pubsub-default}
     * @param log         notes what is denied to them
     */
    public Users(Supplier<? extends CommandTable<?>> table, BooleanSupplier allChannels, AclLog log) {
        this.table = table;
        commands = new KnownCommands(table, false);
        commandsOfOthers = new KnownCommands(table, true);
        this.allChannels = allChannels;
        this.log = log;
        defaultUser = new User(DEFAULT, fullRights());
        byName.put(DEFAULT, defaultUser);
    }

    /** Users for a port with its own login: only a default user with all rights. They have the same ACL LOG. */
    public Users separate() {
        return new Users(table, allChannels, log);
    }

    /** Sets the listener for changes that end connections. */
    public void listen(UserListener newListener) {
        listener = newListener;
    }

    private UserRules fullRights() {
        try {
            return newRules(_ -> null).applyAll(FULL_RIGHTS).rules();
        } catch (BadRuleException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The rules of a new user, who may do nothing so far. They come from a file or another node. */
    UserRulesBuilder newRules(Function<String, @Nullable Role> known) {
        return UserRulesBuilder.ofUser(commandsOfOthers, allChannels.getAsBoolean(), known);
    }

    /** As {@link #newRules}, for a role. */
    UserRulesBuilder newRole() {
        return UserRulesBuilder.ofRole(commandsOfOthers, allChannels.getAsBoolean());
    }

    /** What was denied to users. */
    public AclLog log() {
        return log;
    }

    public User defaultUser() {
        return defaultUser;
    }

    /** Whether clients have the rights of the default user without logging in. */
    public boolean openToAll() {
        UserRules rules = defaultUser.rules();
        return rules.enabled() && rules.nopass();
    }

    public @Nullable User find(String name) {
        return byName.get(name);
    }

    /** Whether a user may run a command without keys: {@code "config|get"}. */
    public boolean mayRun(User user, String command) {
        Command<?> known = commands.find(command);
        return known != null && new PermissionCheck().denial(user.rules(), known, new Request(), 0, 1) == null;
    }

    /** Whether one selector of a user allows a command and reading all keys, and writing them if {@code written}. */
    public boolean mayRunOnAllKeys(User user, String command, boolean written) {
        Command<?> known = commands.find(command);
        return known != null && new PermissionCheck().allowsWithPrefixes(user.rules(), known, new Request(), 0, 1, List.of(""), written);
    }

    /** All users in the order of the bytes of their names. */
    public Collection<User> all() {
        return byName.values();
    }

    /** Whether a name is one that a user can have. */
    public static boolean isName(String name) {
        return !RuleText.hasBlanks(name);
    }

    /**
     * Applies rules to a user. Creates the user if it does not exist.
     *
     * @throws BadRuleException if one of the rules is invalid; nothing has changed then
     */
    public synchronized void set(String name, List<String> arguments) throws BadRuleException {
        User user = byName.get(name);
        UserRulesBuilder rules = UserRulesBuilder.ofUser(commands, allChannels.getAsBoolean(), roles::get);
        put(name, (user == null ? rules : rules.from(user.rules())).applyAll(arguments).rules());
    }

    private void put(String name, UserRules rules) {
        User user = byName.get(name);
        if (user == null) {
            byName.put(name, new User(name, rules));
        } else {
            change(user, rules);
        }
    }

    /** Replaces all rules of a user. Creates the user if it does not exist. */
    public synchronized void declare(String name, List<String> rules) throws BadRuleException {
        UserRules declared = newRules(roles::get).applyAll(rules).rules();
        byName.computeIfAbsent(name, _ -> new User(name, declared)).rules(declared);
    }

    /**
     * Keeps the passwords in rules of a file that are in force now, and forgets those that no user has any more. This visits all users, so
     * call it once for the whole file.
     */
    synchronized void notePasswords(List<String> rules) {
        rules.stream().filter(rule -> rule.startsWith(">")).map(rule -> rule.substring(1))
                .forEach(password -> declaredPasswords.put(PasswordHash.of(password), password));
        declaredPasswords.keySet().retainAll(all().stream().flatMap(user -> user.rules().passwords().stream()).collect(Collectors.toSet()));
    }

    /** The password of a hash; null unless the configuration or the ACL file has named it in plain text. */
    public @Nullable String declaredPassword(String hash) {
        return declaredPasswords.get(hash);
    }

    /**
     * Gives a user exactly the rules of a {@link UserRules#text()}. Creates the user if it does not exist.
     *
     * @throws BadRuleException if one of the rules is invalid; nothing has changed then
     */
    public synchronized void replace(String name, String rules) throws BadRuleException {
        put(name, newRules(this::definedOrEmpty).applyAll(List.of(rules.split(" "))).rules());
    }

    private Role definedOrEmpty(String name) {
        Role role = roles.get(name);
        return role != null ? role : UserRulesBuilder.ofRole(commands, false).role(name);
    }

    /** All roles by their names. */
    public synchronized SortedMap<String, Role> roles() {
        SortedMap<String, Role> all = new TreeMap<>(roles);
        byName.values().forEach(user -> user.rules().roles().forEach(role -> all.putIfAbsent(role.name(), role)));
        return all;
    }

    /** The defined role of this name; null if there is none. */
    public synchronized @Nullable Role definedRole(String name) {
        return roles.get(name);
    }

    /** Whether the user exists and holds the role. */
    public boolean holds(String name, String role) {
        User user = find(name);
        return user != null && user.rules().roleNames().contains(role);
    }

    /** The names of the users that hold a role. */
    public List<String> holders(String role) {
        return all().stream().filter(user -> user.rules().roleNames().contains(role)).map(User::name).toList();
    }

    /**
     * Applies rules to a role, and so to its users. Creates the role if it does not exist.
     *
     * @throws BadRuleException if one of the rules is invalid; nothing has changed then
     */
    public synchronized void setRole(String name, List<String> arguments) throws BadRuleException {
        Role role = roles.get(name);
        UserRulesBuilder rules = UserRulesBuilder.ofRole(commands, allChannels.getAsBoolean());
        roles.put(name, (role == null ? rules : rules.from(role.selectors())).applyAll(arguments).role(name));
        applyRoles();
    }

    /**
     * Gives a role exactly these rules of a file or of another node. Its users keep their permissions until {@link #applyRoles}.
     *
     * @throws BadRuleException if one of the rules is invalid; nothing has changed then
     */
    public synchronized void replaceRole(String name, List<String> rules) throws BadRuleException {
        roles.put(name, newRole().applyAll(rules).role(name));
    }

    /** Deletes a role and returns whether it existed. Its users keep their permissions until {@link #applyRoles}. */
    public synchronized boolean deleteRole(String name) {
        return roles.remove(name) != null;
    }

    /** Gives all users the present permissions of their roles. */
    public synchronized void applyRoles() {
        for (User user : all()) {
            List<Role> present = user.rules().roleNames().stream().map(this::definedOrEmpty).toList();
            if (!present.equals(user.rules().roles())) {
                change(user, user.rules().withRoles(present));
            }
        }
    }

    /** The lines of ACL LIST: the roles, then the users. */
    public synchronized List<String> lines() {
        return Stream.concat(roles().values().stream().map(Role::text), all().stream().map(User::text)).toList();
    }

    /** Tells an operator which rules take away commands or categories that this version does not have: one of them may be a mistake. */
    public void tellRulesWithoutEffect(Consumer<String> log) {
        roles().forEach((name, role) -> tellRulesWithoutEffect("role '" + name + "'", role.selectors(), log));
        all().forEach(user -> tellRulesWithoutEffect("user '" + user.name() + "'", user.rules().ownSelectors(), log));
    }

    private void tellRulesWithoutEffect(String owner, List<Selector> selectors, Consumer<String> log) {
        List<String> unknown = selectors.stream().flatMap(selector -> selector.commands().rules().stream())
                .filter(rule -> rule.charAt(0) == '-' && !commands.has(rule.substring(1))).toList();
        if (!unknown.isEmpty()) {
            log.accept("These rules of the " + owner + " take away commands that do not exist here: " + String.join(" ", unknown));
        }
    }

    /** Whether the default user is unrestricted and has only this password, or none if the password is empty. */
    public boolean defaultUserHas(String password) {
        UserRules rules = defaultUser.rules();
        return rules.text().equals(withPassword(fullRights(), password).text());
    }

    private void change(User user, UserRules rules) {
        UserRules before = user.rules();
        user.rules(rules);
        if (listener != null) {
            AllowedChannels.tellIfLost(user, before, rules, listener);
        }
    }

    /** Sets the only password of the default user: {@code requirepass}. An empty password lets all clients in. */
    public synchronized void requirePassword(String password) {
        defaultUser.rules(withPassword(defaultUser.rules(), password));
    }

    /** Sets a further password of the default user: {@code previous-password}. Empty for none. */
    void previousPassword(String password) {
        previousHash = password.isEmpty() ? null : PasswordHash.of(password);
    }

    /** The rules of a user with all passwords that a login may use. */
    public UserRules loginRules(User user) {
        UserRules rules = user.rules();
        String previous = previousHash;
        return previous == null || user != defaultUser || rules.nopass() ? rules
                : rules.withPasswords(false, Stream.concat(rules.passwords().stream(), Stream.of(previous)).toList());
    }

    private static UserRules withPassword(UserRules rules, String password) {
        return rules.withPasswords(password.isEmpty(), password.isEmpty() ? List.of() : List.of(PasswordHash.of(password)));
    }

    /** Deletes a user and returns whether it existed. The default user cannot be deleted. */
    public synchronized boolean delete(String name) {
        User user = name.equals(DEFAULT) ? null : byName.remove(name);
        if (user == null) {
            return false;
        }
        user.delete(newRules(_ -> null).rules());
        if (listener != null) {
            listener.deleted(user);
        }
        return true;
    }

    /**
     * Replaces all users and roles. Those that are missing in the new sets are deleted. If the default user is missing, it gets full
     * rights and this password, which is empty for none.
     */
    synchronized void replaceAll(Map<String, UserRules> loaded, Map<String, Role> loadedRoles, String password) {
        roles.clear();
        roles.putAll(loadedRoles);
        List.copyOf(byName.keySet()).stream().filter(name -> !loaded.containsKey(name)).forEach(this::delete);
        change(defaultUser, loaded.getOrDefault(DEFAULT, withPassword(fullRights(), password)));
        loaded.forEach(this::put);
    }
}
