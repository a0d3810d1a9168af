package dev.multipaxos.operator.remote;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The routes that surveys have found for addresses that do not simply lead to one member. A member whose own address is
 * unreachable is reached through another member. An address that is not in the member list may be a load balancer, so
 * it stays bound to the member that first responded there. Thread-safe.
 */
public final class MemberRoutes {
    private final Map<String, MemberRoute> routes = new ConcurrentHashMap<>();

    MemberRoute to(String address) {
        MemberRoute route = routes.get(address.strip());
        return route == null ? MemberRoute.direct(address) : route;
    }

    /** Records the route on which a survey has reached the member that is listed at an address. */
    void onRelayed(String address, MemberRoute route) {
        routes.put(address.strip(), route);
    }

    /** Records that the member that is listed at an address has responded there. */
    void onDirect(String address) {
        routes.remove(address.strip());
    }

    /** Binds an address that is not in the member list to a member, unless it is already bound. */
    void bind(String address, int member) {
        routes.putIfAbsent(address.strip(), new MemberRoute(address.strip(), member));
    }

    /** Releases a bound address after a failure, and returns whether it was bound. */
    boolean unbind(String address) {
        MemberRoute route = to(address);
        return route.member() != 0 && route.address().equals(address.strip()) && routes.remove(route.address(), route);
    }

    boolean isRelayed(String address) {
        return !to(address).address().equals(address.strip());
    }
}
