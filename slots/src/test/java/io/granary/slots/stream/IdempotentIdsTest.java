package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import org.junit.jupiter.api.Test;

class IdempotentIdsTest {

    @Test
    void idsThatAreTooOldDoNotCountAsTracked() {
        try (InProcess server = new InProcess(false, 1_000_000)) {
            server.ask("XADD s IDMP north first * n 1");
            server.ask("XADD s IDMP south first * n 2");
            server.advance(60_000);
            server.ask("XADD s IDMP south second * n 3");
            server.advance(60_000);
            assertThat(server.ask("XINFO STREAM s").items().subList(18, 24)).extracting(Frame::text)
                    .containsExactly("pids-tracked", "1", "iids-tracked", "1", "iids-added", "3");
        }
    }
}
