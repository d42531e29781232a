package io.daybook.cli;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Configures the program's log. Logback finds this class as a service. It is used instead of a {@code logback.xml},
 * because loading the XML parser would slow down the start of every command. A file that is named by the system
 * property {@code logback.configurationFile} replaces this configuration.
 */
public final class LogConfigurator extends ContextAwareBase implements Configurator {
    private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level [%thread] %logger{0}: %msg%n";

    @Override
    public ExecutionStatus configure(LoggerContext logs) {
        if (System.getProperty(ClassicConstants.CONFIG_FILE_PROPERTY) != null) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        Logger root = logs.getLogger(Logger.ROOT_LOGGER_NAME);
        root.addAppender(standardError(logs));
        root.setLevel(chosenLevel("WARN"));
        // The launcher sets daybook.deletions.level for servers.
        logs.getLogger("io.daybook.deletions")
                .setLevel(chosenLevel(System.getProperty("daybook.deletions.level", "WARN")));

        logs.getLogger("org.apache.zookeeper").setLevel(Level.ERROR);
        // Logs a stack trace for every unreachable server. Commands report connection failures themselves.
        logs.getLogger("org.apache.zookeeper.client").setLevel(Level.OFF);
        // These log a stack trace whenever another member of the ensemble stops. Daybook reports a lost quorum itself.
        logs.getLogger("org.apache.zookeeper.server.quorum.LearnerHandler").setLevel(Level.OFF);
        logs.getLogger("org.apache.zookeeper.server.quorum.LearnerSender").setLevel(Level.OFF);
        // Repeats the changes of the session, which Daybook logs itself.
        logs.getLogger("org.apache.curator").setLevel(Level.ERROR);
        // Logs its whole configuration and every change of a consumer group at INFO.
        logs.getLogger("org.apache.kafka").setLevel(root.getLevel() == Level.INFO ? Level.WARN : root.getLevel());
        // The admin client of the group commands logs a stack trace for a failed login, which they report themselves.
        if (root.getLevel().isGreaterOrEqual(Level.INFO)) {
            logs.getLogger("org.apache.kafka.clients.admin").setLevel(Level.OFF);
            logs.getLogger("org.apache.kafka.clients.NetworkClient").setLevel(Level.OFF);
        }
        // Logs a hex dump of plaintext sent to a TLS port, which may contain a token.
        logs.getLogger("com.linecorp.armeria.server.HttpServerPipelineConfigurator")
                .setLevel(Level.ERROR);
        // At DEBUG, these log whole requests, including tokens and records.
        logs.getLogger("com.linecorp.armeria.logging.traffic").setLevel(Level.INFO);
        logs.getLogger("io.grpc.netty").setLevel(Level.WARN);
        // At DEBUG, these log the headers of S3 requests, with the session token. Daybook reports failures itself.
        logs.getLogger("software.amazon.awssdk").setLevel(Level.ERROR);
        // Logs a stack trace whenever a web proxy refuses a tunnel.
        logs.getLogger("software.amazon.awssdk.http.nio.netty.internal.Http1TunnelConnectionPool")
                .setLevel(Level.OFF);
        logs.getLogger("io.netty.handler.logging").setLevel(Level.WARN);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }

    private static Level chosenLevel(String defaultLevel) {
        String level = System.getProperty("DAYBOOK_LOG_LEVEL", System.getenv("DAYBOOK_LOG_LEVEL"));
        return Level.toLevel(level == null || level.isEmpty() ? defaultLevel : level);
    }

    /** Results go to standard output, so logs go to standard error. */
    private static ConsoleAppender<ILoggingEvent> standardError(LoggerContext logs) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(logs);
        encoder.setPattern(PATTERN);
        encoder.start();
        ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
        appender.setContext(logs);
        appender.setName("stderr");
        appender.setTarget("System.err");
        appender.setEncoder(encoder);
        appender.start();
        return appender;
    }
}
