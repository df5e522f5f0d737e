// Arabic strings of the phone screens, translated by a language model.
// They use the terms of view/texts/ar.js.

/** @type {typeof import('./en.js').default} */
export default {
  noChatsHow: 'ستظهر محادثاتك هنا.',
  problems: { locked: 'افتح قفل هذا الجهاز أولًا.' },
  undecryptable: { locked: 'افتح قفل هذا الجهاز لقراءة هذه الرسالة.' },
  lockedNotice: 'المحادثات المشفّرة مقفلة على هذا الجهاز.',
  encryptionUnavailable: 'هذا التطبيق لا يدعم المحادثات المشفّرة.',
  goBack: 'رجوع',
  otherAccountData: 'المحادثات على هذا الجهاز تخص حسابًا آخر.',
  noMessages: 'لا توجد رسائل بعد.',
  notSent: 'لم تُرسل',
  filesTooBig: (max) => `لا يمكن أن يتجاوز الحجم الإجمالي لملفات الرسالة الواحدة ${max}.`,
  pickerDenied: 'لإرفاق الصور والملفات، اسمح بالوصول في إعدادات النظام.',
  clearSearch: 'مسح البحث',
  listLater: 'تظهر هذه القائمة عند عودة الاتصال.',
  hasFailedMessage: 'فيها رسالة لم تُرسل',
  markRead: 'تعليم كمقروءة',
  newEncryptedGroup: 'مجموعة مشفّرة جديدة',
  nextStep: 'التالي',
  findPeople: 'البحث عن أشخاص',
  isBlocked: 'محظور',
  reportsLatest: (name) => `سيتم الإبلاغ عن آخر رسالة من ${name}.`,
  nothingToReport: 'لا توجد في هذه المحادثة رسالة حديثة للإبلاغ عنها.',
  sharePhoto: 'حفظ أو مشاركة',
  keyCopied: 'تم النسخ',
};
