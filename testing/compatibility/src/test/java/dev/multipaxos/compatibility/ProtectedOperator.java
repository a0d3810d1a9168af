package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Callable;

/** Tries operations with the {@link Protection} of its process, and prints the outcome of each on a line. */
final class ProtectedOperator {

    private ProtectedOperator() {}

    /** The arguments are the name of the credentials, a member's address, and the operations. */
    public static void main(String[] arguments) throws IOException {
        String name = arguments[0];
        String member = arguments[1];
        Protection protection = Protection.ofThisProcess();
        try (Operator operator = Operator.start(protection.transport(name))) {
            for (int i = 2; i < arguments.length; i++) {
                Callable<?> operation = switch (arguments[i]) {
                    case "status" -> () -> operator.status(member).join();
                    case "snapshot" -> () -> operator.snapshot(member).join();
                    case "backup" -> () -> operator.backUp(member, OutputStream.nullOutputStream());
                    case "removal" -> () -> removeMember3(protection, name, member);
                    default -> throw new IllegalArgumentException(arguments[i]);
                };
                System.out.println(arguments[i] + ": " + outcome(operation));
            }
        }
    }

    private static Object removeMember3(Protection protection, String name, String member) {
        try (PaxosClient<String, String> client = protection
                .configure(PaxosClient.builder(Codec.utf8(), Codec.utf8()), name)
                .servers(member)
                .start()) {
            return client.members().remove(3).future().join();
        }
    }

    private static String outcome(Callable<?> operation) {
        try {
            operation.call();
            return "done";
        } catch (Exception e) {
            return e.toString();
        }
    }
}
