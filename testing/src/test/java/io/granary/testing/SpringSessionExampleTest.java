package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.data.redis.RedisSessionRepository;

/** A Spring Boot application with sessions: a user is logged out after half an hour without a request, and not before. */
@GranaryTest
@Tag("system")
class SpringSessionExampleTest {

    @Test
    void aSessionEndsAfterHalfAnHour(TestCluster cluster) {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.registerBean(DataRedisConnectionDetails.class, () -> new GranaryConnectionDetails(cluster));
            context.register(DataRedisAutoConfiguration.class);
            context.refresh();
            theSessionEnds(sessions(context.getBean(RedisConnectionFactory.class)), cluster);
        }
    }

    private static RedisSessionRepository sessions(RedisConnectionFactory connections) {
        RedisTemplate<String, Object> template = new RedisTemplate<>();
        template.setConnectionFactory(connections);
        template.afterPropertiesSet();
        RedisSessionRepository sessions = new RedisSessionRepository(template);
        sessions.setDefaultMaxInactiveInterval(Duration.ofMinutes(30));
        return sessions;
    }

    private static <S extends Session> void theSessionEnds(SessionRepository<S> sessions, TestCluster cluster) {
        S session = sessions.createSession();
        session.setAttribute("user", "anna");
        sessions.save(session);

        cluster.clock().advance(Duration.ofMinutes(29));
        assertThat(sessions.findById(session.getId())).isNotNull();

        cluster.clock().advance(Duration.ofMinutes(2));
        assertThat(sessions.findById(session.getId())).isNull();
    }
}
