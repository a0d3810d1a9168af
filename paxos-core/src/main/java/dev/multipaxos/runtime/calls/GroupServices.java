package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.ServiceId;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The services of one member of a group. Thread-safe. */
public final class GroupServices {

    private final List<GroupService> services = new CopyOnWriteArrayList<>();

    public void register(GroupService service) {
        services.add(service);
    }

    /** {@return the registered service with this id} */
    public GroupService get(ServiceId id) {
        for (GroupService service : services) {
            if (service.id().equals(id)) {
                return service;
            }
        }
        throw new IllegalArgumentException("the group has no service " + id.name());
    }

    /** Passes an event to all services. Event loop only. */
    public void forEach(Consumer<GroupService> event) {
        services.forEach(event);
    }
}
