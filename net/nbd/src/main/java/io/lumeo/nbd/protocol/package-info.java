/// The constants and message layouts of the NBD protocol.
package io.lumeo.nbd.protocol;
