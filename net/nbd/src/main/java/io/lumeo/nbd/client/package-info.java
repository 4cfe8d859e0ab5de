/// The NBD client.
package io.lumeo.nbd.client;
