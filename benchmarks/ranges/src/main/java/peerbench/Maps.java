package peerbench;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Defines the transactional maps that can be measured. */
public final class Maps implements Comparison {
    private Maps() {}

    public static void main(String[] words) throws Exception {
        BankRunner.run(new Maps(), words);
    }

    @Override
    public String names() {
        return "paxos-ranges, paxos-ranges:ranges=2, paxos-ranges:disk=true, paxos-ranges:add=true, etcd";
    }

    @Override
    public Bank bank(String system, Map<String, String> options, Path folder) {
        return switch (system) {
            case "paxos-ranges" -> {
                boolean isOnDisk = options.containsKey("disk") && Comparison.flag(options, "disk");
                boolean isOneCommand = options.containsKey("add") && Comparison.flag(options, "add");
                yield new RangesBank(folder, ranges(options.remove("ranges")), isOnDisk, isOneCommand);
            }
            case "etcd" -> new EtcdBank(folder);
            default -> null;
        };
    }

    private static int ranges(String option) {
        if (option != null && !option.matches("[12]")) {
            throw new IllegalArgumentException("ranges is 1 or 2, not " + option);
        }
        return option == null ? 1 : Integer.parseInt(option);
    }

    @Override
    public void print(List<Map<String, String>> rows, PrintStream out) {
        BankTable.print(rows, out);
        RatioTable.print(rows, "etcd", out);
    }
}
