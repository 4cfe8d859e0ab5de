package io.lumeo.problem;

/// A record that stands for a value in JSON, so that the value's type can change while its format
/// stays. Schemas describe the proxy under the name of that type.
///
/// @param <T> the type of the value
public interface SerializationProxy<T> {
  /// Returns the value.
  ///
  /// @throws IllegalArgumentException if the fields describe none
  T resolve();

  /// A type that is written as its proxy.
  ///
  /// @param <P> the type of the proxy
  interface Source<P extends Record & SerializationProxy<?>> {
    /// Returns the record that is written in place of this value.
    P toProxy();
  }
}
