package io.granary.modules.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.WithModules;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.rows.Cursors;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Requests;
import io.granary.slots.transcript.InProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cursors of FT.AGGREGATE. */
class CursorTest {

    private static final int PLANETS = 8;
    private static final long IDLE_MS = 1000;

    private final InProcess server = WithModules.server(false, 0);

    @BeforeEach
    void load() {
        server.ask("FT.CREATE planets SCHEMA name TAG");
        for (int i = 0; i < PLANETS; i++) {
            server.ask("HSET planet:" + i + " name n" + i);
        }
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** Opens a cursor over all planets that returns three of them each time. */
    private Frame open() {
        return server.ask("FT.AGGREGATE planets * SORTBY 1 @__key MAX 0 WITHCURSOR COUNT 3 MAXIDLE " + IDLE_MS);
    }

    private static String id(Frame part) {
        return part.items().get(1).text();
    }

    /** The keys in a part of the result. */
    private static List<String> keys(Frame part) {
        List<Frame> rows = part.items().getFirst().items();
        return rows.subList(1, rows.size()).stream().map(row -> row.items().get(1).text()).toList();
    }

    @Test
    void aCursorReturnsEachRowOnce() {
        Frame first = open();
        assertThat(keys(first)).containsExactly("planet:0", "planet:1", "planet:2");
        Frame second = server.ask("FT.CURSOR READ planets " + id(first));
        assertThat(keys(second)).containsExactly("planet:3", "planet:4", "planet:5");
        assertThat(id(second)).isEqualTo(id(first));
        Frame last = server.ask("FT.CURSOR READ planets " + id(first) + " COUNT 5");
        assertThat(keys(last)).containsExactly("planet:6", "planet:7");
        assertThat(id(last)).isEqualTo("0");
        assertThat(server.ask("FT.CURSOR READ planets " + id(first)).text()).isEqualTo("Cursor not found");
        assertThat(server.keyspace().heapShare().taken()).isZero();
    }

    @Test
    void anUnknownArgumentIsRefusedForEachKindOfIndex() {
        String refusal = "Unknown argument `NONSENSE`";
        assertThat(server.ask("FT.CURSOR READ planets 1 COUNT 2 NONSENSE").text()).isEqualTo(refusal);

        Request request = Requests.of("FT.CURSOR", "READ", "planets", "1", "COUNT", "2", "NONSENSE");
        try (MergedAggregations clusterWide = new MergedAggregations(() -> 0)) {
            assertThatThrownBy(() -> clusterWide.read(request, List.of("planets"), server.call().reply(), server.call().random(), 0))
                    .isInstanceOfSatisfying(CommandException.class, error -> assertThat(error.text()).isEqualTo(refusal));
        }
    }

    @Test
    void aCursorEndsWithItsIndexOrWhenItIsDeletedOrIdle() {
        String deleted = id(open());
        assertThat(server.ask("FT.CURSOR DEL planets " + deleted).text()).isEqualTo("OK");
        assertThat(server.ask("FT.CURSOR DEL planets " + deleted).text()).isEqualTo("Cursor does not exist");

        String idle = id(open());
        server.advance(IDLE_MS);
        assertThat(keys(server.ask("FT.CURSOR READ planets " + idle))).hasSize(3);
        server.advance(IDLE_MS + 1);
        assertThat(server.ask("FT.CURSOR READ planets " + idle).text()).isEqualTo("Cursor not found");
        assertThat(server.keyspace().heapShare().taken()).isZero();

        open();
        assertThat(server.keyspace().heapShare().taken()).isPositive();
        server.ask("FT.DROPINDEX planets");
        assertThat(server.ask("FT._LIST").items()).isEmpty();
        assertThat(server.keyspace().heapShare().taken()).isZero();
    }

    @Test
    void anIndexHasALimitOfCursors() {
        Set<String> ids = new HashSet<>();
        for (int i = 0; i < Cursors.COUNT_MAX; i++) {
            ids.add(id(open()));
        }
        assertThat(ids).hasSize(Cursors.COUNT_MAX);
        assertThat(open().text()).isEqualTo("INDEX_CURSOR_LIMIT of 128 has been reached for an index");
        server.advance(IDLE_MS + 1);
        assertThat(keys(open())).hasSize(3);
    }

    @Test
    void aCursorSkipsKeysThatWereDeletedAndShowsChangedOnes() {
        Frame first = server.ask("FT.AGGREGATE planets * LOAD 1 @name WITHCURSOR COUNT 1");
        server.ask("DEL planet:1");
        server.ask("HSET planet:2 name changed");
        Frame rest = server.ask("FT.CURSOR READ planets " + id(first) + " COUNT 2");
        assertThat(keys(rest)).containsExactly("changed", "n3");
    }

    @Test
    void theRowsOfAForgottenCursorAreFreedInIdleTime() {
        open();
        server.advance(IDLE_MS + 1);
        assertThat(server.keyspace().heapShare().taken()).isPositive();
        Indexes indexes = Indexes.of(server.keyspace(), server.keyspace().store(0, 0), IDLE_MS + 1);
        assertThat(indexes).isNotNull();
        indexes.tidy();
        assertThat(server.keyspace().heapShare().taken()).isZero();
    }
}
