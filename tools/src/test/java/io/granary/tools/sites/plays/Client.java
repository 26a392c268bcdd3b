package io.granary.tools.sites.plays;

import io.granary.node.endurance.SimulatedServer;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.kit.Connection;
import io.granary.tools.sites.Site;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;

/** The connections of one thread to one site. It learns the owners from redirections, and never repeats a request. */
final class Client implements AutoCloseable {

    private static final int TIMEOUT_MS = 1500;

    private final Site site;
    private final Map<Place, SimulatedServer> owners = new HashMap<>();
    private final Map<Integer, Connection> connections = new HashMap<>();

    Client(Site site) {
        this.site = site;
    }

    /** The node that gets the next requests for a place. */
    SimulatedServer serverOf(Place place) {
        return owners.computeIfAbsent(place.standalone() ? Place.HOME : place,
                _ -> site.servers().get(ThreadLocalRandom.current().nextInt(site.servers().size())));
    }

    /** Sends a pipeline to the database of a place. Returns the replies that arrive before the connection fails. */
    List<Frame> ask(Place place, List<List<String>> requests) {
        SimulatedServer server = serverOf(place);
        int port = place.standalone() ? site.standalonePort(server) : server.port();
        List<Frame> replies = new ArrayList<>();
        try {
            if (!server.isRunning()) {
                throw new IOException("the node is down");
            }
            ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
            pipeline.writeBytes(RequestEncoder.encode("SELECT", Integer.toString(place.database())));
            requests.forEach(request -> pipeline.writeBytes(RequestEncoder.encode(request.toArray(String[]::new))));
            Connection connection = connection(port).send(pipeline.toByteArray());
            if (connection.frame().isError()) {
                throw new IOException("the node serves no client");
            }
            requests.forEach(_ -> replies.add(connection.frame()));
            replies.stream().filter(Frame::isError).findFirst().ifPresent(error -> redirect(place, error.text()));
        } catch (IOException | UncheckedIOException _) {
            owners.values().removeIf(owner -> owner == server);
            Connection broken = connections.remove(port);
            if (broken != null) {
                broken.close();
            }
        }
        return replies;
    }

    private void redirect(Place place, String error) {
        if (!error.startsWith("READONLY")) {
            owners.remove(place);
        }
        site.servers().stream().filter(server -> error.startsWith("MOVED") && error.endsWith(server.address()))
                .forEach(server -> owners.put(place, server));
    }

    private Connection connection(int port) throws IOException {
        if (!connections.containsKey(port)) {
            Socket socket = new Socket();
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MS);
            connections.put(port, Connection.over(socket).timeoutMs(TIMEOUT_MS));
        }
        return Objects.requireNonNull(connections.get(port));
    }

    @Override
    public void close() {
        connections.values().forEach(Connection::close);
    }
}
