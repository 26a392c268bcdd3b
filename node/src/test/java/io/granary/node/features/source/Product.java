package io.granary.node.features.source;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The databases and drivers that sources are tested with. All tests of a JVM share one server of each database. */
enum Product {

    POSTGRESQL("PostgreSQL", PostgresServer::create),
    MARIADB("MariaDB", MySqlServer::mariaDb),
    MYSQL("MySQL", MySqlServer::mySql),
    MARIADB_WITH_DRIVER_OF_MYSQL("MySQL", null);

    private static final Map<Product, DatabaseServer> RUNNING = new EnumMap<>(Product.class);

    private final String title;
    /** Null for the server of MariaDB. */
    private final @Nullable Supplier<DatabaseServer> create;

    Product(String title, @Nullable Supplier<DatabaseServer> create) {
        this.title = title;
        this.create = create;
    }

    /** The running server. */
    DatabaseServer server() {
        if (create == null) {
            return MARIADB.server();
        }
        synchronized (RUNNING) {
            DatabaseServer running = RUNNING.get(this);
            if (running == null) {
                running = create.get();
                RUNNING.put(this, running);
            }
            return running;
        }
    }

    /** The URL of the database behind a port: that of the server, or of a proxy. */
    String url(int port) {
        String url = server().url(port);
        return this == MARIADB_WITH_DRIVER_OF_MYSQL ? url.replace("jdbc:mariadb:", "jdbc:mysql:").replace(MySqlServer.WITHOUT_TLS, "")
                : url;
    }

    /** The name of the database to which its driver belongs. */
    String title() {
        return title;
    }

    boolean isPostgres() {
        return this == POSTGRESQL;
    }
}
