// What the other scripts of search.html define for search.js. Only the lint reads this file.
declare const lunr: any;
declare const SECTIONS: {location: string, page: string, title: string, text: string}[];
