package io.granary.tools.trial;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** A connection to a Unix socket, for commands whose replies are a line or a text. */
final class UnixClient implements AutoCloseable {

    private final SocketChannel channel;
    private final BufferedReader in;

    UnixClient(Path socket) throws IOException {
        channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
        in = new BufferedReader(new InputStreamReader(Channels.newInputStream(channel), StandardCharsets.ISO_8859_1));
    }

    /** Connects for one command. */
    static String ask(Path socket, String command) throws IOException {
        try (UnixClient client = new UnixClient(socket)) {
            return client.ask(command);
        }
    }

    /** Returns a line with its first character, or a text without its length. A missing value is an empty text. */
    String ask(String command) throws IOException {
        channel.write(ByteBuffer.wrap((command + "\r\n").getBytes(StandardCharsets.ISO_8859_1)));
        String line = in.readLine();
        if (line == null) {
            throw new IOException("the node has closed the connection after " + command);
        }
        if (!line.startsWith("$")) {
            return line;
        }
        StringBuilder text = new StringBuilder();
        int length = Integer.parseInt(line.substring(1));
        while (text.length() < length) {
            text.append((char) in.read());
        }
        if (length >= 0) {
            in.readLine();
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
