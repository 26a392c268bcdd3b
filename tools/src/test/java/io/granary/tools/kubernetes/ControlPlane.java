package io.granary.tools.kubernetes;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The real etcd, API server, controllers and scheduler of Kubernetes. Their three ports are on 127.0.0.1. */
final class ControlPlane implements AutoCloseable {

    static final String NAMESPACE = "/api/v1/namespaces/default";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path bin = Programs.installed("kubernetes/bin");
    private final List<RunningProgram> servers = new ArrayList<>();
    private final String token = UUID.randomUUID().toString();
    private final int port = NodePorts.next();
    private final Path folder;
    private final HttpClient http;

    /** Prepares the keys in a new folder. */
    ControlPlane(Path folder) throws IOException {
        this.folder = Files.createDirectories(folder);
        run(Programs.find("openssl").toString(), "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=api",
                "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "api.key", "-out", "api.crt").finish(() -> {});
        Files.writeString(folder.resolve("tokens"), token + ",admin,admin,system:masters\n");
        Files.writeString(folder.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: api.crt}}]
                users: [{name: admin, user: {token: "%s"}}]
                """.formatted(port, token));
        http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).sslContext(trusting(folder.resolve("api.crt"))).build();
    }

    private static SSLContext trusting(Path certificate) throws IOException {
        try (InputStream in = Files.newInputStream(certificate)) {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            trusted.setCertificateEntry("api", CertificateFactory.getInstance("X.509").generateCertificate(in));
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    void start() throws IOException {
        String clients = "http://127.0.0.1:" + NodePorts.next();
        String peers = "http://127.0.0.1:" + NodePorts.next();
        serve("etcd", "--data-dir=etcd", "--unsafe-no-fsync", "--listen-client-urls=" + clients, "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peers, "--initial-advertise-peer-urls=" + peers, "--initial-cluster=default=" + peers);
        // No controller makes service accounts here, or removes the taint of a new machine. The feature tells pods their zone.
        serve("kube-apiserver", "--etcd-servers=" + clients, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                "--secure-port=" + port, "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
                "--tls-cert-file=api.crt", "--tls-private-key-file=api.key", "--token-auth-file=tokens", "--service-account-issuer=test",
                "--service-account-key-file=api.key", "--service-account-signing-key-file=api.key", "--authorization-mode=RBAC",
                "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition", "--feature-gates=PodTopologyLabelsAdmission=true");
        if (!Deadline.inMs(TIMEOUT_MS).await(this::isReady)) {
            throw servers.getLast().failure("is not ready");
        }
        serve("kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false",
                "--controllers=statefulset,job,disruption,persistentvolume-binder,pvc-protection,garbagecollector");
        serve("kube-scheduler", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false");
    }

    private void serve(String program, String... arguments) throws IOException {
        servers.add(run(program, arguments));
    }

    private boolean isReady() throws IOException {
        check();
        try {
            return send("GET", "/readyz", "").isPresent() && send("GET", NAMESPACE, "").isPresent();
        } catch (IOException _) {
            return false;
        }
    }

    /** Fails if one of the servers has ended. */
    void check() throws IOException {
        for (RunningProgram server : servers) {
            server.requireRunning();
        }
    }

    /** Starts a program of Kubernetes, or another one by its absolute path. Its {@code kubectl} knows only this control plane. */
    RunningProgram run(String program, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(bin.resolve(program).toString()).directory(folder.toFile());
        builder.command().addAll(List.of(arguments));
        builder.environment().clear();
        builder.environment().put("PATH", bin + ":/usr/bin:/bin");
        builder.environment().put("HOME", folder.toString());
        builder.environment().put("KUBECONFIG", folder.resolve("kubeconfig").toString());
        return RunningProgram.start(builder, folder);
    }

    /** Writes the files of a service account for a pod, and returns the variables by which the pod finds the API server. */
    Map<String, String> project(String account, Path directory) throws IOException {
        String reply = send("POST", NAMESPACE + "/serviceaccounts/" + account + "/token", "{}").orElseThrow();
        Files.writeString(directory.resolve("token"), JSON.readTree(reply).at("/status/token").asText());
        Files.writeString(directory.resolve("namespace"), "default");
        Files.copy(folder.resolve("api.crt"), directory.resolve("ca.crt"));
        return Map.of("KUBERNETES_SERVICE_HOST", "127.0.0.1", "KUBERNETES_SERVICE_PORT", Integer.toString(port));
    }

    /** The object at a path of the API; empty if there is none. */
    <T> Optional<T> get(String path, Class<T> type) throws IOException {
        Optional<String> json = send("GET", path, "");
        return json.isEmpty() ? Optional.empty() : Optional.of(JSON.readValue(json.get(), type));
    }

    /** Sends a request with a JSON body to the API. Returns the reply; empty if the path does not exist. */
    Optional<String> send(String method, String path, String body) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body)).timeout(TIMEOUT)
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", method.equals("PATCH") ? "application/strategic-merge-patch+json" : "application/json").build();
        try {
            HttpResponse<String> reply = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (reply.statusCode() == HttpURLConnection.HTTP_NOT_FOUND) {
                return Optional.empty();
            }
            if (reply.statusCode() >= HttpURLConnection.HTTP_MULT_CHOICE) {
                throw new IOException(method + " " + path + ": " + reply.body());
            }
            return Optional.of(reply.body());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
        servers.reversed().forEach(RunningProgram::close);
    }
}
