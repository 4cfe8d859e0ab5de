package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ForwardingStorageSystemTest {
  private static final List<Class<?>> CAPABILITIES =
      List.of(
          SystemMonitoring.class,
          SpaceAccounting.class,
          VolumeDataAccess.class,
          ScrubAccess.class,
          PlanRecovery.class);

  /// A new method that is not forwarded would run its default instead of the delegate's.
  @Test
  void forwardsEveryMethod() throws ReflectiveOperationException {
    var types =
        Stream.concat(Stream.of(StorageSystem.class), CAPABILITIES.stream())
            .toArray(Class<?>[]::new);
    var asked = new ArrayList<Method>();
    var behind =
        (StorageSystem)
            Proxy.newProxyInstance(
                StorageSystem.class.getClassLoader(),
                types,
                (proxy, method, _) -> {
                  if (CAPABILITIES.contains(method.getReturnType())) {
                    return proxy;
                  }
                  asked.add(method);
                  return defaultValue(method.getReturnType());
                });
    var before = new ForwardingStorageSystem(behind) {};

    for (var method : StorageSystem.class.getMethods()) {
      if (CAPABILITIES.contains(method.getReturnType())) {
        for (var ofCapability : method.getReturnType().getMethods()) {
          assertForwarded(method.invoke(before), ofCapability, asked);
        }
      } else {
        assertForwarded(before, method, asked);
      }
    }
  }

  /// A decorator that chooses a system for each call must see the calls of every capability.
  @Test
  void routesEveryCallOfEveryCapability() throws ReflectiveOperationException {
    var unreachable = new StorageException.Unavailable("no route");
    var behind =
        (StorageSystem)
            Proxy.newProxyInstance(
                StorageSystem.class.getClassLoader(),
                new Class<?>[] {StorageSystem.class},
                (_, method, _) -> {
                  throw new AssertionError(method + " bypassed the router");
                });
    var router =
        new ForwardingStorageSystem(behind) {
          @Override
          protected <T> T forward(Operation<T> operation) throws StorageException {
            throw unreachable;
          }
        };

    for (var accessor : StorageSystem.class.getMethods()) {
      if (CAPABILITIES.contains(accessor.getReturnType())) {
        var capability = accessor.invoke(router);
        for (var method : accessor.getReturnType().getMethods()) {
          assertThatThrownBy(() -> call(capability, method)).cause().isSameAs(unreachable);
        }
      }
    }
  }

  private static void assertForwarded(Object target, Method method, List<Method> asked)
      throws ReflectiveOperationException {
    call(target, method);
    assertThat(asked).containsExactly(method);
    asked.clear();
  }

  private static void call(Object target, Method method) throws ReflectiveOperationException {
    method.invoke(
        target,
        Stream.of(method.getParameterTypes())
            .map(ForwardingStorageSystemTest::defaultValue)
            .toArray());
  }

  /// The type's default value: null, zero or false.
  private static @Nullable Object defaultValue(Class<?> type) {
    return type == void.class ? null : Array.get(Array.newInstance(type, 1), 0);
  }
}
