package io.granary.sources;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The connections to one web service.
 *
 * <p>Over TLS, all requests share one HTTP/2 connection. If the service moves to another host, this connection may stay silent for ever,
 * and Java's client keeps it as long as there are requests. So a request that gets no answer lets the next ones begin with new connections,
 * unless the service has answered another request meanwhile.
 */
final class HttpConnections implements AutoCloseable {

    /** What Java's client says if the service allows no further request at the same time. It has not sent the request. */
    private static final String TOO_MANY = "too many concurrent streams";
    private static final long TOO_MANY_MS = 10;

    private final SourceDefinition source;
    private final @Nullable SSLContext certificates;
    private volatile HttpClient client;
    private volatile long answeredNanos = System.nanoTime();

    /** @param certificates which services are trusted; null for those that Java trusts */
    HttpConnections(SourceDefinition source, @Nullable SSLContext certificates) {
        this.source = source;
        this.certificates = certificates;
        client = create();
    }

    private HttpClient create() {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .followRedirects(HttpClient.Redirect.NEVER)
                .version(source.url().startsWith("https:") ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1)
                .connectTimeout(Duration.ofMillis(source.times().timeout()));
        return (certificates == null ? builder : builder.sslContext(certificates)).build();
    }

    /**
     * Sends a request, and waits for the whole response.
     *
     * @throws TimeoutException if there is none in time
     */
    <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> body) throws IOException, TimeoutException, InterruptedException {
        long begin = System.nanoTime();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(source.times().timeout());
        while (true) {
            HttpClient used = client;
            CompletableFuture<HttpResponse<T>> response = used.sendAsync(request, body);
            try {
                HttpResponse<T> answer = response.get(Math.max(0, begin + timeoutNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
                answeredNanos = System.nanoTime();
                return answer;
            } catch (TimeoutException late) {
                if (answeredNanos - begin < 0) {
                    replace(used);
                }
                throw late;
            } catch (ExecutionException failure) {
                IOException reason = failure.getCause() instanceof IOException io ? io : new IOException(failure.getCause());
                // another request may have replaced the connections before this one could begin
                boolean again = client != used || isTooMany(reason);
                if (!again || System.nanoTime() - begin > timeoutNanos) {
                    throw reason;
                }
                Thread.sleep(TOO_MANY_MS);
            } finally {
                // closes the connection of a request that still waits, so that it cannot change a row later
                response.cancel(true);
            }
        }
    }

    private static boolean isTooMany(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains(TOO_MANY)
                || (failure.getCause() != null && failure.getCause() != failure && isTooMany(failure.getCause()));
    }

    private synchronized void replace(HttpClient silent) {
        if (client == silent) {
            client = create();
            // its other requests may still be answered
            silent.shutdown();
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
