package io.lumeo.testing;

import io.lumeo.common.RecordFactory;
import java.io.Serializable;
import java.lang.invoke.SerializedLambda;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds a variant of a record for a test, so that the record needs no copy method that only tests
/// call: `RecordCopy.of(pool).set(Pool::name).to("other").build()`. Not thread-safe.
///
/// The accessor and the value are passed in separate calls. In a single call, the compiler would
/// infer their common supertype and accept any value.
public final class RecordCopy<R extends Record> {
  private final R original;
  private final Map<String, @Nullable Object> changes = new HashMap<>();

  /// A method reference to the accessor of a component. Its serialized form has the method's name.
  public interface Accessor<R, V> extends Serializable {
    @Nullable V read(R item);
  }

  /// Receives the new value of a component.
  public interface Assignment<R extends Record, V> {
    RecordCopy<R> to(@Nullable V value);
  }

  private RecordCopy(R original) {
    this.original = original;
  }

  /// Starts a copy of a record.
  public static <R extends Record> RecordCopy<R> of(R original) {
    return new RecordCopy<>(original);
  }

  /// Selects a component to replace.
  ///
  /// @throws IllegalArgumentException if the argument does not refer to a component's accessor
  public <V> Assignment<R, V> set(Accessor<R, V> accessor) {
    var name =
        ((SerializedLambda) Objects.requireNonNull(call(accessor, "writeReplace")))
            .getImplMethodName();
    if (Stream.of(original.getClass().getRecordComponents())
        .noneMatch(it -> it.getName().equals(name))) {
      throw new IllegalArgumentException(name + " is not a component of " + original.getClass());
    }
    return value -> {
      changes.put(name, value);
      return this;
    };
  }

  /// Creates the copy.
  @SuppressWarnings("unchecked") // an instance of the original's class
  public R build() {
    return (R)
        RecordFactory.create(
            original.getClass(),
            it ->
                changes.containsKey(it.getName())
                    ? changes.get(it.getName())
                    : call(original, it.getName()));
  }

  private static @Nullable Object call(Object target, String name) {
    try {
      var method = target.getClass().getDeclaredMethod(name);
      method.setAccessible(true);
      return method.invoke(target);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot call " + name + " of " + target.getClass(), e);
    }
  }
}
