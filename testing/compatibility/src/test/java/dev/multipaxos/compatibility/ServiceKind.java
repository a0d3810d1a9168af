package dev.multipaxos.compatibility;

import java.util.EnumMap;
import java.util.Map;

/** The name of a {@link Service} on the command line. */
enum ServiceKind {
    STORE,
    HOST,
    SQL,
    RANGES,
    DISK_RANGES,
    ROCKS_JSON,
    HEAP_JSON;

    /**
     * {@return the initial members of each service, from an argument such as {@code STORE/1=a:1,2=b:1;SQL/1=a:2,2=b:2}}
     */
    static Map<ServiceKind, String> parseFounders(String argument) {
        Map<ServiceKind, String> founders = new EnumMap<>(ServiceKind.class);
        for (String service : argument.split(";", -1)) {
            String[] parts = service.split("/", -1);
            founders.put(valueOf(parts[0]), parts[1]);
        }
        return founders;
    }

    Service service() {
        return switch (this) {
            case STORE -> new StoreService();
            case HOST -> new HostService();
            case SQL -> new SqlService();
            case RANGES -> new RangesService();
            case DISK_RANGES -> new DiskRangesService();
            case ROCKS_JSON -> new JsonService.InRocksDb();
            case HEAP_JSON -> new JsonService.InHeap();
        };
    }
}
