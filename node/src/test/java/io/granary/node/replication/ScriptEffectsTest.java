package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** The writes of scripts on a primary also reach its replicas. */
class ScriptEffectsTest {

    private static final String LONG_VALUES = """
            for i, key in ipairs(KEYS) do redis.call('SET', key, string.rep(key, 50000)) end
            redis.call('APPEND', KEYS[1], string.rep('z', 50000))
            return 'OK'
            """;

    @Test
    void aScriptCanKeepWritesFromReplicas() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(Kind.GRANARY)) {
            replica.follow(primary.port());
            replica.awaitLink();
            primary.ask("EVAL", "redis.call('SET', 'told', 1) redis.set_repl(redis.REPL_NONE) redis.call('SET', 'untold', 1) "
                    + "redis.call('INCRBYFLOAT', 'told', 1.5) redis.set_repl(redis.REPL_ALL) redis.call('SET', 'last', 1)", "0");
            primary.ask("EVAL", "redis.call('SET', 'next', 1)", "0");
            replica.awaitSame(primary);
            assertThat(replica.text("GET", "told")).isEqualTo("1");
            assertThat(replica.text("EXISTS", "untold")).isEqualTo("0");
            assertThat(replica.text("EXISTS", "last", "next")).isEqualTo("2");
            assertThat(primary.text("GET", "told")).isEqualTo("2.5");
        }
    }

    @ParameterizedTest
    @EitherServer
    void longArgumentsOfSeveralCommandsStayApart(Kind replicaKind) {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(replicaKind)) {
            replica.follow(primary.port());
            replica.awaitLink();
            assertThat(primary.text("EVAL", LONG_VALUES, "3", "a", "b", "c")).isEqualTo("OK");
            replica.awaitSame(primary);
            assertThat(replica.text("GET", "a")).isEqualTo("a".repeat(50_000) + "z".repeat(50_000));
            assertThat(replica.text("GET", "b")).isEqualTo("b".repeat(50_000));
        }
    }
}
