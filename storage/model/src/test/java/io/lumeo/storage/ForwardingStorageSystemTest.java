package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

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

    for (var method : Stream.of(types).flatMap(type -> Stream.of(type.getMethods())).toList()) {
      var result =
          method.invoke(
              before,
              Stream.of(method.getParameterTypes())
                  .map(ForwardingStorageSystemTest::defaultValue)
                  .toArray());
      if (method.getReturnType().isInterface()
          && method.getReturnType().getPackage().equals(getClass().getPackage())) {
        assertThat(result).as("a subclass can decorate %s", method).isSameAs(before);
        assertThat(CAPABILITIES).contains(method.getReturnType());
      } else {
        assertThat(asked).containsExactly(method);
      }
      asked.clear();
    }
  }

  /// The type's default value: null, zero or false.
  private static @Nullable Object defaultValue(Class<?> type) {
    return type == void.class ? null : Array.get(Array.newInstance(type, 1), 0);
  }
}
