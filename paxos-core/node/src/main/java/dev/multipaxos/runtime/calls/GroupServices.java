package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.ServiceId;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The services of one member of a group. Thread-safe. */
public final class GroupServices implements Iterable<GroupService> {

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

    @Override
    public Iterator<GroupService> iterator() {
        return services.iterator();
    }
}
