package io.granary.node.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;

/** A client whose user has key patterns, and an operator at the same port. The words of a request are separated by spaces. */
public final class Tenant implements AutoCloseable {

    /** The commands that the setup guide gives to an application. */
    public static final String COMMANDS = "+@all -@admin -@dangerous +info";

    private final Connection operator;
    private final Connection client;
    private final String name;

    private Tenant(int port, String name) throws IOException {
        this.name = name;
        operator = Connection.to(port);
        client = Connection.to(port);
    }

    /** Creates the user, or gives it these rules instead of its present ones, and logs in. */
    public static Tenant at(int port, String name, String patterns) throws IOException {
        Tenant tenant = new Tenant(port, name);
        tenant.prepare("ACL SETUSER " + name + " reset on >pw " + COMMANDS + " " + patterns);
        await().until(() -> !tenant.ask("AUTH " + name + " pw").isError());
        return tenant;
    }

    public Connection client() {
        return client;
    }

    public Connection operator() {
        return operator;
    }

    /** Runs requests as the operator. */
    public void prepare(String... requests) {
        succeed(operator, requests);
    }

    /** Runs requests as the tenant. */
    public void run(String... requests) {
        succeed(client, requests);
    }

    private static void succeed(Connection connection, String... requests) {
        for (String request : requests) {
            assertThat(connection.ask(request.split(" "))).as(request).isNotInstanceOf(Frame.ErrorFrame.class);
        }
    }

    public Frame ask(String request) {
        return client.ask(request.split(" "));
    }

    public List<String> texts(String request) {
        return ask(request).items().stream().map(Frame::text).toList();
    }

    /** Asserts that each request is refused, and that ACL LOG shows it. */
    public void isRefused(String... requests) {
        for (String request : requests) {
            isRefused(List.of(request.split(" ")));
        }
    }

    public void isRefused(List<String> request) {
        prepare("ACL LOG RESET");
        assertThat(client.cli(request.toArray(String[]::new))).as("%s", request).contains("NOPERM").doesNotContain("rival");
        assertThat(operator.cli("ACL", "LOG")).as("ACL LOG after %s", request).contains('"' + name + '"');
    }

    @Override
    public void close() {
        client.close();
        operator.close();
    }
}
