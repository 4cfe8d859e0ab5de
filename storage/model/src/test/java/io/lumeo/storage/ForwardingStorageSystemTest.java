package io.lumeo.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ForwardingStorageSystemTest {
  /// A new [StorageSystem] method that is not forwarded would run its default instead of the
  /// delegate's.
  @Test
  void forwardsEveryMethod() throws ReflectiveOperationException {
    var asked = new ArrayList<Method>();
    var behind =
        (StorageSystem)
            Proxy.newProxyInstance(
                StorageSystem.class.getClassLoader(),
                new Class<?>[] {StorageSystem.class},
                (_, method, _) -> {
                  asked.add(method);
                  return defaultValue(method.getReturnType());
                });
    var before = new ForwardingStorageSystem(behind) {};
    for (var method : StorageSystem.class.getMethods()) {
      method.invoke(
          before,
          Stream.of(method.getParameterTypes())
              .map(ForwardingStorageSystemTest::defaultValue)
              .toArray());
      assertThat(asked).containsExactly(method);
      asked.clear();
    }
  }

  /// The type's default value: null, zero or false.
  private static @Nullable Object defaultValue(Class<?> type) {
    return type == void.class ? null : Array.get(Array.newInstance(type, 1), 0);
  }
}
