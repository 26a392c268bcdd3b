package io.granary.node.features.source;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Sources with each real database. */
@Tag("system")
final class DatabasesTest {

    @Nested
    final class PostgreSql extends DatabaseCases {
        PostgreSql() {
            super(Product.POSTGRESQL);
        }
    }

    @Nested
    final class PostgreSqlFaults extends DatabaseFaultCases {
        PostgreSqlFaults() {
            super(Product.POSTGRESQL);
        }
    }

    @Nested
    final class MariaDb extends DatabaseCases {
        MariaDb() {
            super(Product.MARIADB);
        }
    }

    @Nested
    final class MariaDbFaults extends MySqlFaultCases {
        MariaDbFaults() {
            super(Product.MARIADB);
        }
    }

    @Nested
    @Tag("soak")
    final class MySql extends DatabaseCases {
        MySql() {
            super(Product.MYSQL);
        }
    }

    @Nested
    @Tag("soak")
    final class MySqlFaults extends MySqlFaultCases {
        MySqlFaults() {
            super(Product.MYSQL);
        }
    }

    @Nested
    @Tag("soak")
    final class DriverOfMySql extends DatabaseCases {
        DriverOfMySql() {
            super(Product.MARIADB_WITH_DRIVER_OF_MYSQL);
        }
    }

    @Nested
    @Tag("soak")
    final class DriverOfMySqlFaults extends MySqlFaultCases {
        DriverOfMySqlFaults() {
            super(Product.MARIADB_WITH_DRIVER_OF_MYSQL);
        }
    }
}
