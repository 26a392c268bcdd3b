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

    @Test
    void anIdThatIsUsedAgainAfterItsTimeNamesOnlyTheNewEntry() {
        try (InProcess server = new InProcess(false, 1_000_000)) {
            // the entry of the first ID is the younger one, so the second ID is not forgotten for its age
            server.ask("XADD s 1000000-0 n 1");
            server.advance(60_000);
            server.ask("XADD s IDMP north first * n 2");
            assertThat(server.ask("XIDMPRECORD s north second 1000000-0").text()).isEqualTo("OK");
            server.advance(60_000);

            assertThat(server.ask("XADD s IDMP north second * n 3").text()).isEqualTo("1120000-0");
            assertThat(server.ask("XADD s IDMP north second * n 4").text()).isEqualTo("1120000-0");
            assertThat(server.ask("XINFO STREAM s").items().subList(20, 22)).extracting(Frame::text).containsExactly("iids-tracked", "2");
        }
    }
}
