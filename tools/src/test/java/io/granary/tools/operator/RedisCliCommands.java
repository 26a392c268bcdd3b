package io.granary.tools.operator;

import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Sends the commands that the subcommands of {@code redis-cli --cluster} send. Each method stops at the first error, as they do. */
final class RedisCliCommands {

    /** {@code --cluster-pipeline}: so few keys that clients meet a half-migrated slot. */
    private static final int KEYS_PER_MIGRATE = 2;
    private static final int MIGRATE_MS = 2000;

    private final BooleanSupplier continues;

    /** @param continues is asked after each command */
    RedisCliCommands(BooleanSupplier continues) {
        this.continues = continues;
    }

    void meet(Member asked, Member other) throws IOException {
        call(asked, "CLUSTER", "MEET", "127.0.0.1", other.port());
    }

    void replicate(Member replica, Member primary) throws IOException {
        call(replica, "CLUSTER", "REPLICATE", primary.id().hex());
    }

    /** What {@code reshard} does for one slot. */
    void moveSlot(int slot, Member source, Member target, List<Member> primaries) throws IOException {
        setSlot(target, slot, "IMPORTING", source);
        setSlot(source, slot, "MIGRATING", target);
        migrateKeys(slot, source, target);
        setSlot(target, slot, "NODE", target);
        setSlot(source, slot, "NODE", target);
        for (Member other : primaries) {
            if (other != source && other != target) {
                setSlot(other, slot, "NODE", target);
            }
        }
    }

    /**
     * What {@code fix --cluster-replace} does for a slot that is open on at most two primaries. If both have keys, the slot goes to the one
     * with more keys, and the other keys follow only afterwards.
     */
    void fix(int slot, List<Member> primaries) throws IOException {
        List<Member> migrating = new ArrayList<>(primaries.stream().filter(node -> node.view().migratingTo(slot) != null).toList());
        List<Member> importing = new ArrayList<>(primaries.stream().filter(node -> node.view().importingFrom(slot) != null).toList());
        if (migrating.isEmpty() && importing.isEmpty()) {
            return;
        }
        Map<Member, Long> keys = new LinkedHashMap<>();
        for (Member node : primaries) {
            keys.put(node, Long.valueOf(Site.call(node.port(), "CLUSTER", "COUNTKEYSINSLOT", slot).text()));
        }
        List<Member> claimants = primaries.stream().filter(node -> node.view().isMine(slot) || keys.get(node) > 0).toList();
        Member owner = claimants.size() == 1 ? claimants.getFirst() : Collections.max(primaries, Comparator.comparing(keys::get));
        Simulation.count("a fix of a slot with keys in two shards", claimants.size() > 1);
        if (claimants.size() != 1) {
            claim(slot, owner);
            importing.remove(owner);
            migrating.remove(owner);
            for (Member other : claimants.stream().filter(node -> node != owner).toList()) {
                surrender(slot, other, owner);
                migrating.remove(other);
                importing.remove(other);
                importing.add(other);
            }
        }
        if (migrating.isEmpty()) {
            collectKeys(slot, importing, owner, primaries);
        } else if (importing.isEmpty()) {
            close(migrating.getFirst(), slot);
        } else {
            moveSlot(slot, migrating.getFirst(), importing.getFirst(), primaries);
        }
    }

    private void claim(int slot, Member owner) throws IOException {
        close(owner, slot);
        Simulation.note("redis-cli at " + owner + ": DELSLOTS, ADDSLOTS and BUMPEPOCH");
        try (Connection connection = Site.connect(owner.port())) {
            connection.call("MULTI");
            connection.call("CLUSTER", "DELSLOTS", slot);
            connection.call("CLUSTER", "ADDSLOTS", slot);
            connection.call("CLUSTER", "BUMPEPOCH");
            ErrorReply.check(connection.call("EXEC").items().get(1));
        }
    }

    private void surrender(int slot, Member node, Member owner) throws IOException {
        if (node.view().owner(slot) != null) {
            call(node, "CLUSTER", "DELSLOTS", slot);
        }
        setSlot(node, slot, "NODE", owner);
        setSlot(node, slot, "IMPORTING", owner);
    }

    private void collectKeys(int slot, List<Member> holders, Member owner, List<Member> primaries) throws IOException {
        for (Member holder : holders.stream().filter(node -> node != owner).toList()) {
            migrateKeys(slot, holder, owner);
            close(holder, slot);
        }
        for (Member other : primaries.stream().filter(node -> node != owner).toList()) {
            setSlot(other, slot, "NODE", owner);
        }
    }

    private void close(Member node, int slot) throws IOException {
        call(node, "CLUSTER", "SETSLOT", slot, "STABLE");
    }

    private void migrateKeys(int slot, Member source, Member target) throws IOException {
        for (List<Frame> keys = keysIn(source, slot); !keys.isEmpty(); keys = keysIn(source, slot)) {
            try {
                migrate(source, target, keys, false);
            } catch (ErrorReply refusal) {
                if (!refusal.getMessage().contains("BUSYKEY")) {
                    throw refusal;
                }
                migrate(source, target, keys, true);
            }
        }
    }

    private List<Frame> keysIn(Member node, int slot) throws IOException {
        return Site.call(node.port(), "CLUSTER", "GETKEYSINSLOT", slot, KEYS_PER_MIGRATE).items();
    }

    private void migrate(Member source, Member target, List<Frame> keys, boolean replace) throws IOException {
        List<Object> command = new ArrayList<>(List.of("MIGRATE", "127.0.0.1", target.port(), "", 0, MIGRATE_MS));
        command.addAll(replace ? List.of("REPLACE") : List.of());
        command.addAll(List.of("AUTH", Site.OLD_PASSWORD, "KEYS"));
        keys.forEach(key -> command.add(key.text()));
        call(source, command.toArray());
    }

    private void setSlot(Member node, int slot, String state, Member named) throws IOException {
        call(node, "CLUSTER", "SETSLOT", slot, state, named.id().hex());
    }

    void call(Member node, Object... command) throws IOException {
        Simulation.note("redis-cli at " + node + ": " + List.of(command));
        try {
            Site.call(node.port(), command);
            if (!continues.getAsBoolean()) {
                throw new IOException("the operator has pressed Ctrl-C");
            }
        } catch (IOException failure) {
            Simulation.note("redis-cli fails: " + failure.getMessage());
            throw failure;
        }
    }
}
