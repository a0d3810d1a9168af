package dev.multipaxos.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Event;
import org.junit.platform.testkit.engine.Events;

/** Runs a contract (the test suite that an implementation of an interface must pass) from inside another test. */
final class Contract {

    private Contract() {}

    /**
     * Runs all tests of a contract.
     *
     * @return a map from the name of each failed test to its failure message; the suffix that JUnit adds to a message
     *     is removed
     */
    static Map<String, String> failuresOf(Class<?> implementation) {
        return run(implementation, selectClass(implementation));
    }

    /**
     * Runs one test of a contract. That test must fail.
     *
     * @return the failure message
     */
    static String failureOf(Class<?> implementation, String test) {
        return Objects.requireNonNull(
                run(implementation, selectMethod(implementation, test)).get(test), test);
    }

    /**
     * Runs one test of a contract. That test must not fail.
     *
     * @return the reason why the test was aborted; empty if it passed
     */
    static Optional<String> abortOf(Class<?> implementation, String test) {
        Events tests = execute(implementation, selectMethod(implementation, test));
        assertThat(messages(tests.failed())).isEmpty();
        return Optional.ofNullable(messages(tests.aborted()).get(test));
    }

    private static Map<String, String> run(Class<?> implementation, DiscoverySelector what) {
        return messages(execute(implementation, what).failed());
    }

    private static Events execute(Class<?> implementation, DiscoverySelector what) {
        Events tests =
                EngineTestKit.engine("junit-jupiter").selectors(what).execute().testEvents();
        if (tests.started().count() == 0) {
            throw new AssertionError("no test of " + implementation + " was found");
        }
        return tests;
    }

    private static Map<String, String> messages(Events tests) {
        Map<String, String> messages = new TreeMap<>();
        for (Event ended : tests.list()) {
            String test = ended.getTestDescriptor()
                    .getSource()
                    .map(source -> ((MethodSource) source).getMethodName())
                    .orElseThrow();
            String message = ended.getRequiredPayload(TestExecutionResult.class)
                    .getThrowable()
                    .map(thrown -> String.valueOf(thrown.getMessage()))
                    .orElse("");
            messages.put(test, message.replaceFirst("(?s) ==> .*", ""));
        }
        return messages;
    }
}
