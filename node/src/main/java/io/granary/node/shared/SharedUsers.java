package io.granary.node.shared;

import io.granary.node.acl.AclFile;
import io.granary.node.acl.AclName;
import io.granary.node.acl.BadRuleException;
import io.granary.node.acl.Role;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedState.Change;
import io.granary.slots.command.Errors;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes the users and roles of this node: for its clients, whose changes the other nodes get, and for the other nodes. One change at a
 * time, so that the document and the users of the node say the same after each.
 */
public final class SharedUsers {

    /** The user with which the sites of a pair log in to each other. No file declares it. */
    public static final String PAIR = "granary-pair";

    private final Sharing sharing;
    private final Users users;
    private final Predicate<AclName> needed;
    private final TravellingNames travelling;
    private final NodeLog log;
    private final List<String> refusals = new CopyOnWriteArrayList<>();
    /** The version of the document that the users have. */
    private String applied = "";

    /** @param needed whether the files of this node may declare a user or role, or the nodes log in with it */
    SharedUsers(Sharing sharing, Users users, Predicate<AclName> needed, TravellingNames travelling, NodeLog log) {
        this.sharing = sharing;
        this.users = users;
        this.needed = needed;
        this.travelling = travelling;
        this.log = log;
    }

    /** Gives the node the users of the document, after those that the operator has edited in its files have become a part of it. */
    synchronized void start() {
        if (sharing.shares(SharedKind.USER)) {
            sharing.edits().recordUsers(users, travelling);
        }
        apply();
    }

    /** ACL SETUSER. */
    public synchronized void set(NodeCall call, String name, List<String> rules) throws BadRuleException {
        travelling.requireOwn(call, SharedKind.USER, List.of(name));
        apply();
        users.set(name, rules);
        record(call, List.of(name));
    }

    /** ACL DELUSER. Returns how many of the users existed. */
    public synchronized long delete(NodeCall call, List<String> names) {
        travelling.requireOwn(call, SharedKind.USER, names);
        apply();
        long deleted = names.stream().filter(users::delete).count();
        record(call, new HashSet<>(names));
        return deleted;
    }

    /** ACL SETROLE. */
    public synchronized void setRole(NodeCall call, String name, List<String> rules) throws BadRuleException {
        travelling.requireOwn(call, SharedKind.ROLE, List.of(name));
        apply();
        users.setRole(name, rules);
        recordRoles(call, List.of(name));
    }

    /** ACL DELROLE. Returns how many of the roles existed. */
    public synchronized long deleteRoles(NodeCall call, List<String> names) {
        travelling.requireOwn(call, SharedKind.ROLE, names);
        apply();
        for (String name : names) {
            if (!users.holders(name).isEmpty()) {
                throw Errors.err("Role '" + name + "' is assigned to one or more users. Remove it from them first.");
            }
        }
        long deleted = names.stream().filter(users::deleteRole).count();
        recordRoles(call, new HashSet<>(names));
        return deleted;
    }

    /** ACL LOAD. Returns all errors in one line, empty if there are none. */
    public synchronized String load(NodeCall call, AclFile file) {
        apply();
        Set<String> names = new HashSet<>(names());
        Set<String> roles = new HashSet<>(users.roles().keySet());
        String errors = file.load();
        if (errors.isEmpty()) {
            names.addAll(names());
            names.remove(PAIR);
            roles.addAll(users.roles().keySet());
            recordRoles(call, roles);
            record(call, names);
            sharing.edits().aclLoaded();
            renew();
            apply();
        }
        return errors;
    }

    private List<String> names() {
        return users.all().stream().map(User::name).toList();
    }

    /** CONFIG SET {@code requirepass}, which has changed the default user. */
    synchronized void passwordChanged(NodeCall call) {
        record(call, List.of(Users.DEFAULT));
    }

    private void record(NodeCall call, Collection<String> names) {
        if (!sharing.records(call, SharedKind.USER)) {
            return;
        }
        List<Change> changes = new ArrayList<>();
        for (String name : names) {
            User user = users.find(name);
            changes.add(new Change(name, user == null ? List.of() : user.rules().parts()));
        }
        sharing.record(call, SharedKind.USER, changes);
    }

    private void recordRoles(NodeCall call, Collection<String> names) {
        sharing.record(call, SharedKind.ROLE, names.stream().map(name -> new Change(name, content(users.definedRole(name)))).toList());
    }

    static List<String> content(@Nullable Role role) {
        return role == null ? List.of() : List.of(role.rules());
    }

    /** Whether the document has a user or role, or its deletion. The node takes it from there again after a restart. */
    public boolean isShared(AclName name) {
        return sharing.shares(SharedKind.USER) && sharing.document().find(SharedKind.of(name), name.name()) != null;
    }

    /** Applies the document again, because the default user was changed by a setting. */
    synchronized void renew() {
        applied = "";
    }

    /** Gives the node the users and roles of the document. Those that it does not contain stay as they are, except {@link #PAIR}. */
    synchronized void apply() {
        SharedDocument document = sharing.document();
        if (!sharing.shares(SharedKind.USER) || document.version().equals(applied)) {
            return;
        }
        applied = document.version();
        refusals.clear();
        removeLeftBehind(document);
        if (document.find(SharedKind.USER, PAIR) == null) {
            users.delete(PAIR);
        }
        for (SharedEntry entry : document.entries(SharedKind.ROLE)) {
            if (entry.isDeleted()) {
                users.deleteRole(entry.name());
            } else if (!content(users.definedRole(entry.name())).equals(entry.content())) {
                replace(entry);
            }
        }
        for (SharedEntry entry : document.entries(SharedKind.USER)) {
            User user = users.find(entry.name());
            if (entry.isDeleted()) {
                users.delete(entry.name());
            } else if (user == null || !user.rules().parts().equals(entry.content())) {
                replace(entry);
            }
        }
        // last, so that a user who has left a role never gets what the role has gained since
        users.applyRoles();
    }

    /** Deletes the users and roles that were created on this node before it joined its cluster. Those that the node needs stay. */
    private void removeLeftBehind(SharedDocument document) {
        SharedDocument left = sharing.state().takeLeftBehind().only(entry -> !document.has(entry));
        left.entries(SharedKind.USER).stream().map(SharedEntry::name).filter(name -> !needed.test(AclName.ofUser(name)))
                .forEach(users::delete);
        left.entries(SharedKind.ROLE).stream().map(SharedEntry::name).filter(name -> !needed.test(AclName.ofRole(name)))
                .forEach(users::deleteRole);
    }

    private void replace(SharedEntry entry) {
        String rules = String.join(" ", entry.content());
        try {
            if (entry.is(SharedKind.ROLE)) {
                users.replaceRole(entry.name(), List.of(rules.split(" ")));
            } else {
                users.replace(entry.name(), rules);
            }
        } catch (BadRuleException refusal) {
            String owner = entry.kind() + " '" + entry.name() + "'";
            log.warning("The shared rules of " + owner + " do not apply on this node: " + refusal.getMessage());
            refusals.add("cannot use the shared rules of " + owner + " (" + refusal.getMessage() + ")");
        }
    }

    /** What of the document does not apply on this node, as causes of problems. */
    List<String> refusals() {
        return refusals;
    }
}
