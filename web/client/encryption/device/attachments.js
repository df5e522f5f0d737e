// Encrypts and decrypts files. Each file has its own key, which travels in the message's payload.
import { matrix } from '../libraries.js';

export class Attachments {
  /** @param {Uint8Array} plain */
  async encrypt(plain) {
    await matrix.initAsync();
    const attachment = matrix.Attachment.encrypt(plain);
    const { encryptedData: bytes, mediaEncryptionInfo: key } = attachment;
    attachment.free();
    return { bytes, key };
  }

  /** @param {Uint8Array} bytes @param {string} key */
  async decrypt(bytes, key) {
    await matrix.initAsync();
    const attachment = new matrix.EncryptedAttachment(bytes, key);
    try {
      return matrix.Attachment.decrypt(attachment);
    } finally {
      attachment.free();
    }
  }
}
