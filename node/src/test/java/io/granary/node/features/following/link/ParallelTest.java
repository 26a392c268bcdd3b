package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ParallelTest {

    @Test
    void aBugInAStepOfATakeOverIsReportedButAFailedServerIsNot() throws Exception {
        Faults faults = new Faults(NodeLog.open(Configuration.of(), new ByteArrayOutputStream()), Clock.SYSTEM, new Shutdown(), () -> { });

        assertThatIOException().isThrownBy(() -> Parallel.atEach(List.of("failed", "bug"), faults, server -> {
            if (server.equals("failed")) {
                throw new IOException("no answer");
            }
            throw new IllegalStateException("a bug");
        })).withMessage("no answer");

        assertThat(faults.count()).isOne();
    }
}
