package io.granary.sources;

import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;

/** The folder with the jars of JDBC drivers. Drivers on the class path are found, too, for programs that embed nodes. */
final class DriverFolder {

    private DriverFolder() {}

    /** The driver for a database. */
    static Driver driver(String url, Path folder) throws SourceSyntaxException {
        List<URL> jars = jars(folder);
        // The class loader lives as long as the driver.
        ClassLoader loader = jars.isEmpty() ? DriverFolder.class.getClassLoader()
                : new URLClassLoader(jars.toArray(URL[]::new), DriverFolder.class.getClassLoader());
        try {
            for (Driver driver : ServiceLoader.load(Driver.class, loader)) {
                if (driver.acceptsURL(url)) {
                    return driver;
                }
            }
        } catch (ServiceConfigurationError | SQLException broken) {
            throw new SourceSyntaxException("a JDBC driver in " + folder + " cannot be used: " + broken.getMessage());
        }
        throw new SourceSyntaxException("no JDBC driver for '" + kind(url) + "' in " + folder + ", which has " + jars.size() + " jars");
    }

    /** The part of the URL that names the kind of the database. The rest may contain a password. */
    private static String kind(String url) {
        int end = url.indexOf(':', "jdbc:".length());
        return end < 0 ? "jdbc:" : url.substring(0, end + 1);
    }

    private static List<URL> jars(Path folder) throws SourceSyntaxException {
        List<URL> jars = new ArrayList<>();
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*.jar")) {
                for (Path file : files) {
                    jars.add(url(file));
                }
            } catch (IOException failure) {
                throw new SourceSyntaxException("the directory " + folder + " cannot be read: " + failure.getMessage());
            }
        }
        return jars;
    }

    private static URL url(Path file) throws MalformedURLException {
        return file.toAbsolutePath().toUri().toURL();
    }
}
