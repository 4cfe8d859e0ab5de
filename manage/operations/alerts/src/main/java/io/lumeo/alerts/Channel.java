package io.lumeo.alerts;

/// A notification channel. Implementations are thread-safe, enforce their own timeout and keep
/// secrets out of exceptions.
public interface Channel {

  /// The name it has in the configuration.
  String name();

  /// Delivers a message. It may come twice with the same id, since the first try may have arrived
  /// unacknowledged.
  ///
  /// @throws DeliveryFailure if the receiver did not take it
  void deliver(Message message) throws DeliveryFailure;

  /// Whether it wants all firing alerts at each evaluation, because the receiver expires those that
  /// are not resent.
  default boolean wantsWhatStands() {
    return false;
  }
}
