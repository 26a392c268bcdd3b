package io.granary.slots.pathhash;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PathScanTest {

    @Test
    void aScanOfManyFieldsReturnsEachOnceAndNoneOfTheNextPath() {
        List<String> fields = IntStream.range(0, 150).mapToObj(i -> "f" + i).sorted().flatMap(name -> Stream.of(name, "v")).toList();
        try (InProcess server = new InProcess(false, 0)) {
            server.prepare("PHMSET k /a FIELDS 150 " + String.join(" ", fields) + " /ab FIELDS 1 other v");
            List<String> found = new ArrayList<>();
            String cursor = "0";
            for (int page = 1; page <= 50; page++) {
                List<Frame> reply = server.ask("PHSCAN k /a " + cursor + " COUNT 3").items();
                cursor = reply.getFirst().text();
                reply.getLast().items().forEach(item -> found.add(item.text()));
                assertThat(cursor.equals("0")).isEqualTo(page == 50);
            }
            assertThat(found).isEqualTo(fields);
        }
    }
}
