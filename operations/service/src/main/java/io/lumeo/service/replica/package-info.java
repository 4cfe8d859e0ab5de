/// Replicas on other machines: setting up their replication, receiving them, promoting one, and
/// failing back.
///
/// [ReceiveOnlyStorageSystem] has the rules for a restricted key.
package io.lumeo.service.replica;
