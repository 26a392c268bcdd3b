package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.SharedServer;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The slow log hides the secrets of requests that redis-server does not know or shows. {@code SlowLogTest} has the others. */
class RedactionTest {

    @RegisterExtension
    private static final SharedServer<TestNode> NODE = SharedServer.node("--slowlog-log-slower-than", "0");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            HELLO 2 AUTH secret | HELLO 2 AUTH (redacted)
            HELLO AUTH ann secret | HELLO AUTH (redacted) (redacted)
            ACL DRYRUN default AUTH ann secret | ACL DRYRUN default AUTH (redacted) (redacted)
            ACL DRYRUN default GET key | ACL DRYRUN default GET key
            COMMAND GETKEYS AUTH secret | COMMAND GETKEYS AUTH (redacted)
            CONFIG SET primaryuser ann | CONFIG SET primaryuser (redacted)
            CONFIG SET primaryauth secret | CONFIG SET primaryauth (redacted)
            CLUSTER FOLLOW START 127.0.0.1 1 AUTH ann secret TLS | CLUSTER FOLLOW START 127.0.0.1 1 AUTH (redacted) (redacted) TLS
            CLUSTER FOLLOW START 127.0.0.1 1 AUTH secret | CLUSTER FOLLOW START 127.0.0.1 1 AUTH (redacted)
            CLUSTER FOLLOW ACCEPT NEW ann secret | CLUSTER FOLLOW ACCEPT NEW (redacted) (redacted)
            CLUSTER FOLLOW STATUS | CLUSTER FOLLOW STATUS
            """)
    void theEntryHasNoSecret(String request, String logged) {
        try (Connection client = NODE.get().connect()) {
            client.ask(request.split(" "));

            Frame entry = client.ask("SLOWLOG", "GET", "1").items().getFirst();
            assertThat(entry.items().get(3).items()).map(Frame::text).containsExactly(logged.split(" "));
        }
    }
}
