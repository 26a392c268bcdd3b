package io.granary.node.conformance;

import io.granary.node.kit.LiveServer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;

/** Tests that run once with redis-server and once with Granary. Each server has its default settings, and all tests of a class share it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class OnEitherServer {

    @Parameter
    private LiveServer.Kind kind;

    /** The server under test. */
    protected LiveServer server;

    @BeforeParameterizedClassInvocation
    void start() {
        server = kind.start();
    }

    @AfterParameterizedClassInvocation
    void stop() {
        if (server != null) {
            server.close();
        }
    }
}
