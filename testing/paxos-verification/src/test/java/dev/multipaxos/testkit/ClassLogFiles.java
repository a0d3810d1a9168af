package dev.multipaxos.testkit;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.sift.SiftingAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.sift.AbstractDiscriminator;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Writes the log of each test class, and of the threads that it starts, to a file of its own. Surefire cannot separate
 * the output of classes that run concurrently. The module's POM enables this extension.
 */
public final class ClassLogFiles extends AbstractDiscriminator<ILoggingEvent> implements BeforeAllCallback {

    private static final ThreadLocal<String> TEST_CLASS = new InheritableThreadLocal<>() {
        @Override
        protected String initialValue() {
            return "other-threads";
        }
    };

    @Override
    public synchronized void beforeAll(ExtensionContext test) {
        TEST_CLASS.set(test.getRequiredTestClass().getName());
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        if (root.getAppender("STDOUT") instanceof ConsoleAppender<ILoggingEvent> console) {
            root.addAppender(filesInPlaceOf(console));
            root.detachAppender(console);
        }
    }

    private SiftingAppender filesInPlaceOf(ConsoleAppender<ILoggingEvent> console) {
        var files = new SiftingAppender();
        files.setContext(console.getContext());
        files.setDiscriminator(this);
        files.setAppenderFactory((logging, testClass) -> {
            var file = new FileAppender<ILoggingEvent>();
            file.setContext(logging);
            file.setName(testClass);
            file.setFile("target/surefire-reports/" + testClass + "-log.txt");
            file.setAppend(false);
            file.setEncoder(console.getEncoder());
            file.start();
            return file;
        });
        start();
        files.start();
        return files;
    }

    @Override
    public String getDiscriminatingValue(ILoggingEvent event) {
        return TEST_CLASS.get();
    }

    @Override
    public String getKey() {
        return "testClass";
    }
}
