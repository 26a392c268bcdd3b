package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.sources.Backend;
import io.granary.sources.Row;
import io.granary.sources.SourceException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;

/** The faults of all databases, and those of MariaDB and MySQL alone. */
abstract class MySqlFaultCases extends DatabaseFaultCases {

    MySqlFaultCases(Product product) {
        super(product);
    }

    /** The drivers for MySQL and MariaDB would read it into the heap. */
    @Test
    void aRowThatIsTooLongStaysInTheDatabase() throws Exception {
        server.execute("update fault set data = repeat('x', 1000000) where id = 1");
        try (Backend backend = open(server.port(), "100kb")) {
            long before = bytesSent();
            assertThatThrownBy(() -> backend.load(key(1))).isInstanceOf(SourceException.class)
                    .hasMessage("the value has more than 102400 bytes");
            assertThat(bytesSent() - before).isLessThan(500_000);
            server.execute("update fault set data = 'short' where id = 1");
            assertThat(backend.load(key(1))).isInstanceOf(Row.Fields.class);
        }
    }

    private long bytesSent() throws SQLException {
        try (Connection connection = server.connect(); Statement statement = connection.createStatement();
                ResultSet status = statement.executeQuery("show global status like 'Bytes_sent'")) {
            status.next();
            return status.getLong(2);
        }
    }
}
