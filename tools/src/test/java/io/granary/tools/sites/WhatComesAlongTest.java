package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** A standby has more than the keys of the cluster, and lets no client change any of it. */
@Tag("system")
class WhatComesAlongTest extends TwoSites {

    private static final String REFUSAL = "READONLY This site is a standby. Write to ";

    private static String library(String name, int result) {
        return "#!lua name=" + name + "\nredis.register_function{function_name='" + name + "', callback=function() return " + result
                + " end, flags={'no-writes'}}";
    }

    private void pair() {
        granary("follow", eu.address(), us.address(), "--standby");
    }

    private static void require(String reply) {
        assertThat(reply).doesNotContainPattern("^(ERR|READONLY|CLUSTERDOWN|TRYAGAIN|MOVED|NOPERM)");
    }

    private static String atFirst(Site site, Object... words) {
        return site.ask(site.servers().getFirst(), words);
    }

    /** Sends requests over one connection to the standalone server of a site. Returns the last reply. */
    private static String standalone(Site site, String... requests) {
        try (Connection connection = site.connect(site.standalonePort(site.runner()))) {
            String reply = "";
            for (String request : requests) {
                reply = connection.cli(request.split(" "));
            }
            return reply;
        }
    }

    @Simulated
    void usersFunctionsAndSettingsArriveChangeAndGo() {
        start(new Shape(2, 0), List.of("--user", "filed", "on", ">secret", "~*", "+get", "--timeout", "500"), new Shape(1, 1), List.of());
        require(atFirst(eu, "ACL", "SETUSER", "shop", "on", ">old", "~shop:*", "+@read"));
        require(atFirst(eu, "FUNCTION", "LOAD", library("price", 1)));
        require(atFirst(us, "ACL", "SETUSER", "surplus", "on", ">secret"));
        pair();

        soon(() -> us.servers().forEach(server -> {
            assertThat(us.ask(server, "AUTH", "shop", "old")).isEqualTo("OK");
            assertThat(us.ask(server, "AUTH", "filed", "secret")).isEqualTo("OK");
            assertThat(us.ask(server, "ACL", "USERS")).doesNotContain("surplus");
            assertThat(us.ask(server, "FCALL_RO", "price", 0)).isEqualTo("1");
            assertThat(us.ask(server, "CONFIG", "GET", "timeout")).contains("500");
        }));
        assertThat(List.of(atFirst(us, "ACL", "DELUSER", "shop"), atFirst(us, "FUNCTION", "DELETE", "price"),
                atFirst(us, "CONFIG", "SET", "timeout", 1)))
                .allMatch(reply -> reply.startsWith(REFUSAL));
        assertThat(atFirst(us, "CONFIG", "SET", "slowlog-max-len", 7)).isEqualTo("OK");

        require(atFirst(eu, "ACL", "SETUSER", "shop", "<old", ">new"));
        require(atFirst(eu, "FUNCTION", "DELETE", "price"));
        require(atFirst(eu, "FUNCTION", "LOAD", library("tax", 2)));
        require(atFirst(eu, "CONFIG", "SET", "maxmemory-policy", "volatile-ttl", "slowlog-max-len", 9));

        soon(() -> us.servers().forEach(server -> {
            assertThat(us.ask(server, "AUTH", "shop", "old")).startsWith("WRONGPASS");
            assertThat(us.ask(server, "AUTH", "shop", "new")).isEqualTo("OK");
            assertThat(us.ask(server, "FUNCTION", "LIST")).contains("tax").doesNotContain("price");
            assertThat(us.ask(server, "CONFIG", "GET", "maxmemory-policy")).contains("volatile-ttl");
            assertThat(us.ask(server, "CONFIG", "GET", "slowlog-max-len")).contains("7");
        }));
    }

    @Simulated
    void rolesArriveExceptThoseOfTheStandbysOwnUsers() {
        start(new Shape(1, 0), new Shape(1, 0));
        require(atFirst(eu, "ACL", "SETROLE", "reader", "~*", "+get"));
        require(atFirst(eu, "ACL", "SETUSER", "shop", "on", "role=reader"));
        require(atFirst(us, "ACL", "SETROLE", "surplus"));
        require(atFirst(us, "ACL", "SETROLE", "own"));
        require(atFirst(us, "ACL", "SETUSER", "default", "role=own"));
        pair();

        soon(() -> assertThat(atFirst(us, "ACL", "DRYRUN", "shop", "GET", "key")).isEqualTo("OK"));
        assertThat(atFirst(us, "ACL", "ROLES")).contains("own", "reader").doesNotContain("surplus");
        assertThat(atFirst(us, "ACL", "SETROLE", "reader", "+set")).startsWith(REFUSAL);
        require(atFirst(eu, "ACL", "SETROLE", "reader", "-get"));
        soon(() -> assertThat(atFirst(us, "ACL", "DRYRUN", "shop", "GET", "key")).contains("no permissions"));
    }

    @Simulated
    void theStandbyReportsARoleThatItKeepsIfAUserOfTheActiveSiteHoldsIt() {
        start(new Shape(1, 0), new Shape(1, 0));
        require(atFirst(eu, "ACL", "SETROLE", "ops", "~*", "+@all"));
        require(atFirst(eu, "ACL", "SETUSER", "bob", "on", "role=ops"));
        require(atFirst(us, "ACL", "SETROLE", "ops", "~*", "+@all"));
        require(atFirst(us, "ACL", "SETUSER", "default", "role=ops"));
        pair();

        require(atFirst(eu, "ACL", "SETROLE", "ops", "-set"));
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("role 'ops' differs"));
        require(atFirst(us, "ACL", "SETUSER", "default", "resetroles"));
        soon(() -> assertThat(atFirst(us, "ACL", "DRYRUN", "bob", "SET", "key", "value")).contains("no permissions"));
        soon(() -> assertThat(us.ask("PROBLEMS")).doesNotContain("role 'ops'"));
    }

    @Simulated
    void theStandbyAnswersSearches() {
        start(new Shape(1, 0), new Shape(2, 0));
        require(atFirst(eu, "FT.CREATE", "items", "PREFIX", 1, "item:", "SCHEMA", "name", "TEXT"));
        require(eu.ask("HSET", "item:1", "name", "red lamp"));
        pair();
        require(eu.ask("HSET", "item:2", "name", "red chair"));
        require(atFirst(eu, "FT.ALIASADD", "shop", "items"));
        standalone(eu, "FT.CREATE notes SCHEMA text TEXT", "HSET note text hello");

        soon(() -> assertThat(atFirst(us, "FT.SEARCH", "shop", "red", "NOCONTENT")).contains("item:1", "item:2"));
        soon(() -> assertThat(standalone(us, "FT.SEARCH notes hello NOCONTENT")).contains("\"note\""));
        assertThat(List.of(atFirst(us, "FT.DROPINDEX", "items", "DD"), atFirst(us, "FT.CREATE", "other", "SCHEMA", "name", "TEXT"),
                atFirst(us, "FT.ALIASDEL", "shop"))).allMatch(reply -> reply.startsWith(REFUSAL));

        require(atFirst(eu, "FT.DROPINDEX", "items", "DD"));
        soon(() -> assertThat(atFirst(us, "FT._LIST")).doesNotContain("items"));
        soon(() -> assertThat(us.contents()).isEmpty());
    }

    @Simulated
    void aStandaloneServerArrivesWithItsDatabasesAlsoAfterItsSlotHasMoved() {
        start(new Shape(2, 0), new Shape(2, 0));
        require(eu.ask("SET", "b", "of the cluster"));
        standalone(eu, "SET b first", "SELECT 3", "RPUSH jobs 1 2");
        pair();
        assertThat(standalone(us, "SELECT 3", "LLEN jobs")).isEqualTo("(integer) 2");
        assertThat(standalone(us, "SET b other")).contains(REFUSAL);

        standalone(eu, "MULTI", "MSET x 1 y 2", "SELECT 3", "RENAME jobs done", "EXEC", "SWAPDB 3 4", "SELECT 5", "SET gone 1", "FLUSHDB",
                "SET last 1");
        soon(() -> assertThat(standalone(us, "SELECT 5", "KEYS *")).isEqualTo("1) \"last\""));
        assertThat(standalone(us, "SELECT 4", "LLEN done")).isEqualTo("(integer) 2");
        assertThat(standalone(us, "MGET b x y")).isEqualTo(standalone(eu, "MGET b x y")).contains("first");
        assertThat(us.contents()).containsOnlyKeys("b").isEqualTo(eu.contents());

        SimulatedServer next = eu.servers().get(1);
        eu.moveSlot(0, next);
        us.moveSlot(0, us.servers().get(1));
        standalone(eu, "SET moved 1");
        soon(() -> assertThat(standalone(us, "DBSIZE")).isEqualTo("(integer) 4"));

        eu.primaries().forEach(primary -> require(eu.ask(primary, "FLUSHALL")));
        soon(() -> assertThat(us.contents()).isEmpty());
        require(eu.ask("SET", "{06S}beside", "in slot 0"));
        soon(() -> assertThat(us.contents()).hasSize(1));
        assertThat(standalone(us, "DBSIZE")).isEqualTo("(integer) 4");
        standalone(eu, "FLUSHALL");
        soon(() -> assertThat(standalone(us, "SELECT 4", "DBSIZE")).isEqualTo("(integer) 0"));
        assertThat(us.contents()).hasSize(1);
    }

    private void addNotedList(String key) {
        require(eu.ask("RPUSH", key, 1, 2));
        require(eu.ask("LIMIT", key, "MAXLEN", 3));
        require(eu.ask(eu.owner(Slot.of(key.getBytes(StandardCharsets.US_ASCII))), "BLESS", "SET", key, "NO-EVICT"));
    }

    @Simulated
    void limitsAndProtectionsArriveInSnapshotsInTheLogAndWithMovedSlots() {
        start(new Shape(2, 0), new Shape(1, 0));
        List<String> keys = List.of("in snapshot", "in log", "b");
        addNotedList("in snapshot");
        addNotedList("b");
        pair();
        addNotedList("in log");
        int slot = Slot.of("b".getBytes(StandardCharsets.US_ASCII));
        assertThat(eu.ask(eu.owner(slot), "CLUSTER", "SETSLOT", slot, "MIGRATING", eu.id(eu.servers().get(1))))
                .contains("do not move key by key");
        eu.moveSlot(slot, eu.servers().get(1));

        keys.forEach(key -> require(eu.ask("RPUSH", key, 3, 4)));

        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
        assertThat(keys).allSatisfy(key -> {
            assertThat(us.ask("LLEN", key)).isEqualTo("3");
            assertThat(us.ask("GETLIMIT", key)).contains("MAXLEN", "3");
            assertThat(atFirst(us, "BLESS", "GET", key)).contains("NO-EVICT");
        });
        assertThat(eu.sum("stats", "sync_full")).isEqualTo(2);
    }

    @Simulated
    void aFlushAndItsUndoArrive() {
        start(new Shape(1, 0), new Shape(2, 0), "--undo-flush-seconds", "600");
        require(eu.ask("SET", "key", 1));
        standalone(eu, "SET job 1");
        pair();

        require(eu.ask("FLUSHALL"));
        standalone(eu, "FLUSHALL");
        soon(() -> assertThat(standalone(us, "DBSIZE")).isEqualTo("(integer) 0"));
        assertThat(us.contents()).isEmpty();
        assertThat(standalone(us, "UNDO FLUSHALL")).contains(REFUSAL);
        require(atFirst(eu, "UNDO", "FLUSHALL"));
        standalone(eu, "UNDO FLUSHALL");

        soon(() -> assertThat(standalone(us, "DBSIZE")).isEqualTo("(integer) 1"));
        assertThat(us.contents()).containsOnlyKeys("key");
    }

    @Simulated
    void theSiteThatReturnsGetsTheUsersOfTheActiveOneAlthoughItsOwnAreLater() {
        start(new Shape(1, 0), new Shape(1, 0));
        require(atFirst(eu, "ACL", "SETUSER", "shop", "on", ">first"));
        pair();
        line.cut();
        assertThat(us.granary("take-over", us.address(), "--lost", "--yes").code()).isZero();
        require(atFirst(us, "ACL", "SETUSER", "shop", "resetpass", ">active"));
        standalone(us, "SELECT 2", "SET job active");
        Pause.ms(1000);
        require(atFirst(eu, "ACL", "SETUSER", "shop", "resetpass", ">surplus"));
        require(atFirst(eu, "FUNCTION", "LOAD", library("surplus", 1)));
        standalone(eu, "SELECT 2", "SET surplus 1");

        line.heal();
        soon(() -> assertThat(atFirst(eu, "CLUSTER", "FOLLOW", "REJOIN", 1)).isEqualTo("OK"));

        soon(() -> assertThat(standalone(eu, "SELECT 2", "KEYS *")).isEqualTo("1) \"job\""));
        soon(() -> assertThat(List.of(eu, us)).allSatisfy(site -> {
            assertThat(atFirst(site, "AUTH", "shop", "active")).isEqualTo("OK");
            assertThat(atFirst(site, "FUNCTION", "LIST")).doesNotContain("surplus");
        }));
    }

    @Simulated
    void theLoginOfThePairOutlivesAclLoad() throws IOException {
        Path users = Files.writeString(folder.resolve("users.acl"), "user shop on >first\n");
        start(new Shape(1, 0), List.of("--aclfile", users.toString()), new Shape(1, 0), List.of());
        pair();

        Files.writeString(users, "user shop on >second\n");
        require(atFirst(eu, "ACL", "LOAD"));
        line.reset();
        require(eu.ask("SET", "key", 1));

        soon(() -> assertThat(us.contents()).containsOnlyKeys("key"));
        soon(() -> assertThat(atFirst(us, "AUTH", "shop", "second")).isEqualTo("OK"));
    }

    @Simulated
    void aClusterWhoseStandaloneServerHasKeysCannotBecomeAStandby() {
        start(new Shape(1, 0), new Shape(1, 0));
        standalone(us, "SET job 1");

        assertThat(us.granary("follow", eu.address(), us.address(), "--standby").code()).isNotZero();

        assertThat(standalone(us, "INCR job")).isEqualTo("(integer) 2");
    }
}
